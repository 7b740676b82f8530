"""A client that protoc has made of alopex.proto, and one that knows the service by reflection alone. Prints what they got."""
import json
import sys

import grpc
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

address, generated = sys.argv[1:]
sys.path.insert(0, generated)
import alopex_pb2 as pb
import alopex_pb2_grpc
import reflection_pb2

channel = grpc.insecure_channel(address, options=[("grpc.enable_http_proxy", 0)])
db = alopex_pb2_grpc.AlopexStub(channel)
got = {}

insert = pb.Statement(sql="insert into snakes select i, $1 from generate_series(1, 20000) i", params=[pb.Value(text_value="é")])
done = db.Execute(pb.ExecuteRequest(statements=[pb.Statement(sql="create table snakes (id int, name text)"), insert]))
got["inserted"] = done.outcomes[1].row_count
got["types"] = list(db.Prepare(pb.PrepareRequest(sql="select * from snakes where id = $1")).param_types)
rows = [row for message in db.Query(pb.Statement(sql="select -id, name, null from snakes")) for row in message.rows]
got["sum"] = sum(row.values[0].int_value for row in rows)
got["last"] = [rows[-1].values[1].text_value, rows[-1].values[2].WhichOneof("kind")]
try:
    list(db.Query(pb.Statement(sql="select 1 / 0")))
except grpc.RpcError as error:
    got["error"] = [error.code().name, pb.Error.FromString(dict(error.trailing_metadata())["error-bin"]).code]

Question = reflection_pb2.ServerReflectionRequest
reflect = channel.stream_stream(
    "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo",
    Question.SerializeToString,
    reflection_pb2.ServerReflectionResponse.FromString,
)
got["services"] = [each.name for each in next(reflect(iter([Question(list_services="")]))).list_services_response.service]
pool = descriptor_pool.DescriptorPool()
for answer in reflect(Question(file_containing_symbol=name) for name in got["services"]):
    for file in answer.file_descriptor_response.file_descriptor_proto:
        pool.Add(descriptor_pb2.FileDescriptorProto.FromString(file))
method = pool.FindServiceByName("alopex.v1.Alopex").FindMethodByName("Query")
Asked, Answered = (message_factory.MessageFactory(pool).GetPrototype(each) for each in (method.input_type, method.output_type))
query = channel.unary_stream("/alopex.v1.Alopex/Query", Asked.SerializeToString, Answered.FromString)
got["reflected"] = next(query(Asked(sql="select 42"))).rows[0].values[0].int_value
print(json.dumps(got))
