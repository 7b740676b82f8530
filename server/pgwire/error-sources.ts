/**
 * Where PostgreSQL 15 raises an error: the fields File, Line and Routine of ErrorResponse, which `\errverbose` shows. Drivers
 * react to some of them: postgres.js, JDBC and asyncpg prepare a statement anew when the routine is RevalidateCachedQuery.
 *
 *     parse_relation.c                                        file
 *       1392 parserOpenTable 42P01@ relation "%" does not exist
 *       line routine SQLSTATE message                         % stands for any text, @: with a place in the statement
 *
 * An error that is not in the list has none of these fields, unless it comes from RAISE, which can say anything.
 */
export interface ErrorSource {
  readonly file: string
  readonly line: string
  readonly routine: string
}

interface Entry extends ErrorSource {
  readonly hasPosition: boolean
  /** What the message holds besides names and numbers, in this order. */
  readonly parts: readonly string[]
  readonly letters: number
}

const AT_RAISE = /^PL\/pgSQL function .* at RAISE(?:\n|$)/

let known: Map<string, readonly Entry[]> | undefined

export function errorSource(
  code: string,
  message: string,
  hasPosition: boolean,
  context = '',
): ErrorSource | undefined {
  known ??= readSources()
  const fitting = known.get(code)?.filter(({ parts }) => fits(message, parts))
  const listed = fitting?.find((entry) => entry.hasPosition === hasPosition) ?? fitting?.[0]
  return listed ?? (AT_RAISE.test(context) ? known.get('P0001')?.at(-1) : undefined)
}

function fits(message: string, parts: readonly string[]): boolean {
  const first = parts[0]!
  const last = parts.at(-1)!
  if (parts.length === 1) return message === first
  if (!message.startsWith(first) || !message.endsWith(last)) return false
  let at = first.length
  for (const part of parts.slice(1, -1)) {
    const found = message.indexOf(part, at)
    if (found < 0) return false
    at = found + part.length
  }
  return at + last.length <= message.length
}

/** By SQLSTATE; the most telling first. */
function readSources(): Map<string, readonly Entry[]> {
  const byCode = new Map<string, Entry[]>()
  let file = ''
  for (const text of SOURCES.trim().split('\n')) {
    const match = /^ {2}(\d+) (\w+) (\w{5})(@?) (.*)$/.exec(text)
    if (match === null) {
      file = text
      continue
    }
    const [, line, routine, code, position, message] = match as unknown as readonly [string, ...string[]]
    const parts = message!.split('%')
    const entry = {
      file,
      line: line!,
      routine: routine!,
      hasPosition: position === '@',
      parts,
      letters: parts.join('').length,
    }
    const entries = byCode.get(code!)
    if (entries === undefined) byCode.set(code!, [entry])
    else entries.push(entry)
  }
  for (const entries of byCode.values()) entries.sort((a, b) => b.letters - a.letters)
  return byCode
}

const SOURCES = `
acl.c
  361 aclparse 22P02@ a name must follow the "%" sign
  1290 recursive_revoke 2BP01 dependent privileges exist
  1699 convert_any_priv_string 22023 unrecognized privilege type: "%"
  5023 check_is_member_of_role 42501 must be member of role "%"
  5201 get_role_oid 42704@ role "%" does not exist
  5201 get_role_oid 42704 role "%" does not exist
aclchk.c
  311 restrict_and_check_grant 01007 no privileges were granted for "%"
  385 ExecuteGrantStmt 0A000 grantor must be current user
  560 ExecuteGrantStmt 0LP01 invalid privilege type %
  1245 SetDefaultACL 0LP01 cannot use IN SCHEMA clause when using GRANT/REVOKE ON SCHEMAS
  3185 ExecGrant_Type 0LP01 cannot set privileges of array types
  3193 ExecGrant_Type 42809 "%" is not a domain
  3655 aclcheck_error 42501 permission denied for %
  3793 aclcheck_error 42501 must be owner of %
aggregatecmds.c
  435 DefineAggregate 42601 parameter "%" must be SAFE, RESTRICTED, or UNSAFE
alter.c
  107 report_name_conflict 42710 % "%" already exists
  150 report_namespace_conflict 42710 % "%" already exists in schema "%"
amcmds.c
  141 get_am_type_oid 55000 access method "%" is not of type TABLE
  152 get_am_type_oid 42704 access method "%" does not exist
  262 lookup_am_handler_func 42809 function % must return type %
analyze.c
  394 do_analyze_rel 42701 column "%" of relation "%" appears more than once
  1017 transformInsertRow 42601@ INSERT has more expressions than target columns
  1035 transformInsertRow 42601@ INSERT has more target columns than expressions
  1355 transformSelectStmt 42601@ SELECT ... INTO is not allowed here
  1547 transformValuesClause 42601 VALUES lists must all be the same length
  1765 transformSetOperationStmt 0A000 % is not allowed with UNION/INTERSECT/EXCEPT
  2172 transformSetOperationTree 42601 each UNION query must have the same number of columns
  3218 CheckSelectLocking 0A000 % is not allowed with GROUP BY clause
  3232 CheckSelectLocking 0A000 % is not allowed with aggregate functions
  3388 transformLockingClause 0A000@ % cannot be applied to a join
  3453 transformLockingClause 42P01@ relation "%" in FOR UPDATE clause not found in FROM clause
array_userfuncs.c
  666 array_position_common 0A000 searching for elements in multidimensional arrays is not supported
arrayfuncs.c
  492 ArrayCount 22P02 malformed array literal: "%"
  2077 array_get_slice 0A000 slices of fixed-length arrays not implemented
  2277 array_set_element 2202E array subscript out of range
  2924 array_set_slice 2202E array slice subscript must provide both boundaries
  3055 array_set_slice 2202E source array too small
  4221 hash_array 42883 could not identify a hash function for type %
  4349 hash_array_extended 42883 could not identify an extended hash function for type %
arraysubs.c
  148 array_subscript_transform 54000 number of array dimensions (%) exceeds the maximum allowed (%)
  196 array_subscript_check_subscripts 22004 array subscript in assignment must not be null
async.c
  643 Async_Notify 22023 channel name cannot be empty
  649 Async_Notify 22023 channel name too long
bernoulli.c
  146 bernoulli_beginsamplescan 2202H sample percentage must be between % and %
bool.c
  151 boolin 22P02@ invalid input syntax for type boolean: "%"
brin.c
  1040 brin_summarize_range 22003 block number out of range: %
cash.c
  122 cash_mul_float8 22003 money out of range
  340 cash_in 22003@ value "%" is out of range for type money
cluster.c
  174 cluster 42704 there is no previously clustered index for table "%"
  543 check_index_is_clusterable 0A000 cannot cluster on invalid index "%"
collationcmds.c
  117 DefineCollation 42601 conflicting or redundant options
  242 DefineCollation 42P17 parameter "%" must be specified
  343 IsThereCollationInNamespace 42710 collation "%" already exists in schema "%"
copy.c
  321 DoCopy 0A000 MERGE not supported in COPY
  414 defGetCopyHeaderChoice 0A000 cannot use "%" with HEADER in COPY TO
  423 defGetCopyHeaderChoice 42601 header requires a Boolean value or "%"
  482 ProcessCopyOptions 22023 COPY format "%" not recognized
  805 CopyGetAttnums 42P10 column "%" is a generated column
copyfrom.c
  1268 BeginCopyFrom 42P10 FORCE_NOT_NULL column "%" not referenced by COPY
  1523 BeginCopyFrom 58P01 could not open file "%" for reading: No such file or directory
copyfromparse.c
  292 CopyGetData 08P01 unexpected message type % during COPY from stdin
  315 CopyGetData 57014 COPY from stdin failed: %
  783 NextCopyFromRawFields 22P04 wrong number of fields in header line: got %, expected %
  799 NextCopyFromRawFields 22P04 column name mismatch in header line field %: got null value ("%"), expected "%"
  806 NextCopyFromRawFields 22P04 column name mismatch in header line field %: got "%", expected "%"
  888 NextCopyFrom 22P04 extra data after last expected column
  902 NextCopyFrom 22P04 missing data for column "%"
copyto.c
  367 BeginCopyTo 42809 cannot copy from view "%"
  453 BeginCopyTo 0A000 DO INSTEAD NOTHING rules are not supported for COPY
  467 BeginCopyTo 0A000 conditional DO INSTEAD rules are not supported for COPY
  476 BeginCopyTo 0A000 multi-statement DO INSTEAD rules are not supported for COPY
  486 BeginCopyTo 0A000 COPY (SELECT INTO) is not supported
  492 BeginCopyTo 0A000 COPY query must not be a utility command
  507 BeginCopyTo 0A000 COPY query must have a RETURNING clause
  722 BeginCopyTo 58P01 could not open file "%" for writing: No such file or directory
createas.c
  421 CreateTableAsRelExists 42P07 relation "%" already exists, skipping
  521 intorel_startup 42601 too many column names were specified
date.c
  166 date_in 22008@ date out of range: "%"
  259 make_date 22008 date field value out of range: %-%-%
  584 date2timestamp_opt_overflow 22008 date out of range for timestamp
  1196 extract_date 0A000 unit "%" not supported for type %
  1221 extract_date 22023 unit "%" not recognized for type date
  1574 make_time 22008 time field value out of range: %:%:%
  2209 time_part_common 22023 unit "%" not recognized for type time without time zone
  2991 timetz_part_common 22023 unit "%" not recognized for type time with time zone
datetime.c
  1119 DecodeDateTime 22023@ time zone "%" not recognized
  4021 DateTimeParseError 22008 date/time field value out of range: "%"
  4028 DateTimeParseError 22008@ date/time field value out of range: "%"
  4035 DateTimeParseError 22015@ interval field value out of range: "%"
  4041 DateTimeParseError 22009@ time zone displacement out of range: "%"
  4048 DateTimeParseError 22007@ invalid input syntax for type % "%"
dbcommands.c
  938 createdb 42501 permission denied to create database
  1241 createdb 42P04 database "%" already exists
  1556 dropdb 00000 database "%" does not exist, skipping
dbsize.c
  749 pg_size_bytes 22023 invalid size: "%"
deadlock.c
  1147 DeadLockReport 40P01 deadlock detected
define.c
  152 defGetBoolean 42601 % requires a Boolean value
  387 errorConflictingDefElem 42601@ conflicting or redundant options
dependency.c
  543 findDependentObjects 2BP01 cannot drop schema pg_catalog because it is required by the database system
  835 findDependentObjects 2BP01 cannot drop % requires it
  1196 reportDependentObjects 2BP01 cannot drop % because other objects depend on it
  1204 reportDependentObjects 2BP01 cannot drop desired object(s) because other objects depend on them
  1213 reportDependentObjects 00000 drop cascades to % other objects
  1224 reportDependentObjects 00000 drop cascades to %
dfmgr.c
  208 internal_load_library 58P01 could not access file "%": No such file or directory
dropcmds.c
  490 does_not_exist_skipping 00000 server "%" does not exist, skipping
  492 does_not_exist_skipping 00000 % does not exist, skipping
  492 does_not_exist_skipping 00000 % skipping
encode.c
  184 get_hex 22023@ invalid hexadecimal digit: "%"
  214 hex_decode 22023@ invalid hexadecimal data: odd number of digits
  365 pg_base64_decode 22023 invalid base64 end sequence
enum.c
  97 check_safe_enum_use 55P04 unsafe use of new value "%" of enum type %
  128 enum_in 22P02@ invalid input value for enum %: "%"
event_trigger.c
  215 validate_ddl_tags 0A000 event triggers are not supported for %
  251 error_duplicate_filter_variable 42601 filter variable "%" specified more than once
  486 AlterEventTriggerOwner_internal 42501 permission denied to change owner of event trigger "%"
  518 get_event_trigger_oid 42704 event trigger "%" does not exist
execCurrent.c
  83 execCurrentOf 24000 cursor "%" is held from a previous transaction
  116 execCurrentOf 24000 cursor "%" has multiple FOR UPDATE/SHARE references to table "%"
  125 execCurrentOf 24000 cursor "%" does not have a FOR UPDATE/SHARE reference to table "%"
  167 execCurrentOf 24000 cursor "%" is not a simply updatable scan of table "%"
  180 execCurrentOf 24000 cursor "%" is not positioned on a row
execExprInterp.c
  3772 ExecEvalConstraintNotNull 23502 domain % does not allow null values
  3787 ExecEvalConstraintCheck 23514 value for domain % violates check constraint "%"
execIndexing.c
  868 check_exclusion_or_unique_constraint 23P01 could not create exclusion constraint "%"
execMain.c
  1204 CheckValidRowMarkRel 42809 cannot lock rows in materialized view "%"
  2039 ExecConstraints 23502 null value in column "%" of relation "%" violates not-null constraint
  2090 ExecConstraints 23514 new row for relation "%" violates check constraint "%"
  2199 ExecWithCheckOptions 44000 new row violates check option for view "%"
execReplication.c
  653 CheckCmdReplicaIdentity 55000 cannot delete from table "%" because it does not have a replica identity and publishes deletes
execSRF.c
  1019 tupledesc_match 42804 function return row and query-specified return row do not match
execUtils.c
  740 ExecOpenScanRelation 55000 materialized view "%" has not been populated
explain.c
  223 ExplainQuery 42601 unrecognized EXPLAIN option "%"
extended_stats.c
  110 report_ext_stats_not_computed 42P17 statistics object "%" could not be computed for relation "%"
extension.c
  197 get_extension_oid 42704 extension "%" does not exist
  671 parse_extension_control_file 0A000 extension "%" is not available
fd.c
  2810 ReadDirExtended 58P01 could not open directory "%": No such file or directory
float.c
  87 float_overflow_error 22003 value out of range: overflow
  95 float_underflow_error 22003 value out of range: underflow
  264 float4in 22003@ "%" is out of range for type real
  282 float4in 22P02@ invalid input syntax for type real: "%"
  476 float8in_internal_opt_error 22003@ "%" is out of range for type double precision
  484 float8in_internal_opt_error 22P02@ invalid input syntax for type box: "%"
  500 float8in_internal_opt_error 22P02@ invalid input syntax for type double precision: "%"
  1457 dsqrt 2201F cannot take square root of a negative number
  2730 datanh 22003 input is out of range
  4022 width_bucket_float8 2201G count must be greater than zero
foreign.c
  677 get_foreign_data_wrapper_oid 42704 foreign-data wrapper "%" does not exist
  699 get_foreign_server_oid 42704 server "%" does not exist
foreigncmds.c
  166 transformGenericOptions 42704 option "%" not found
  238 AlterForeignDataWrapperOwner_internal 42501 permission denied to change owner of foreign-data wrapper "%"
  589 CreateForeignDataWrapper 42501 permission denied to create foreign-data wrapper "%"
  602 CreateForeignDataWrapper 42710 foreign-data wrapper "%" already exists
  706 AlterForeignDataWrapper 42501 permission denied to alter foreign-data wrapper "%"
  890 CreateForeignServer 42710 server "%" already exists, skipping
  898 CreateForeignServer 42710 server "%" already exists
  1521 ImportForeignSchema 55000 foreign-data wrapper "%" has no handler
formatting.c
  1430 parse_format 22007 invalid datetime format separator: "%"
  2315 from_char_set_mode 22007 invalid combination of date conventions
  2339 from_char_set_int 22007 conflicting values for "%" field in formatting string
  2413 from_char_parse_int_len 22007 source string too short for "%" formatting field
  2443 from_char_parse_int_len 22007 invalid value "%" for "%"
  2450 from_char_parse_int_len 22008 value for "%" in source string is out of range
  3652 DCH_from_char 0A000 formatting field "%" is only supported in to_char
  3913 DCH_from_char 22007 input string is too short for datetime format
  3921 DCH_from_char 22007 trailing characters remain in input string after datetime format
  4733 do_to_timestamp 22007 hour "%" is invalid for the %-hour clock
functioncmds.c
  134 compute_return_type 42809 return type % is only a shell
  158 compute_return_type 42704 type "%" is not yet defined
  272 interpret_function_parameter_list 42809 argument type % is only a shell
  282 interpret_function_parameter_list 42704 type % does not exist
  334 interpret_function_parameter_list 42P13 VARIADIC parameter must be the last parameter
  404 interpret_function_parameter_list 42P13 parameter name "%" used more than once
  422 interpret_function_parameter_list 42P13 only input parameters can have default values
  461 interpret_function_parameter_list 42P13 input parameters after one with a default value must also have defaults
  471 interpret_function_parameter_list 42P13 procedure OUT parameters cannot appear after one with a default value
  616 compute_common_attribute 42P13@ invalid attribute in procedure definition
  886 interpret_AS_clause 42P13 duplicate function body specified
  1006 interpret_AS_clause 42P13 only one AS item needed for language "%"
  1207 CreateFunction 42P13 function result type must be % because of OUT parameters
  2056 IsThereFunctionInNamespace 42723 function % already exists in schema "%"
functions.c
  1767 check_sql_fn_retval_ext 42P13 return type mismatch in function declared to return integer
  1895 check_sql_fn_retval_ext 42P13 return type mismatch in function declared to return record
geo_ops.c
  240 pair_decode 22P02@ invalid input syntax for type point: "%"
  972 line_in 22P02@ invalid input syntax for type line: "%"
  1387 path_in 22P02@ invalid input syntax for type path: "%"
  3390 poly_in 22P02@ invalid input syntax for type polygon: "%"
  4605 circle_in 22P02@ invalid input syntax for type circle: "%"
gram.y
  2395 base_yyparse 22023@ column number must be in range from % to %
  3268 base_yyparse 42601@ WHERE clause not allowed with COPY TO
  3879 base_yyparse 42601@ for a generated column, GENERATED ALWAYS must be specified
  4262 base_yyparse 0A000@ a column list with SET NULL is only supported for ON DELETE actions
  5942 base_yyparse 42601@ constraint declared INITIALLY DEFERRED must be DEFERRABLE
  8776 base_yyparse 42601@ missing argument
  17995 insertSelectOptions 42601 WITH TIES cannot be specified without ORDER BY clause
  18007 insertSelectOptions 42601 SKIP LOCKED and WITH TIES options cannot be used together
  18310 makeRangeVarFromQualifiedName 42601 improper qualified name (too many dotted names): a.b.c.d
  18420 processCASbits 0A000 FOREIGN KEY constraints cannot be marked NO INHERIT
  18483 preprocess_pubobj_list 42601@ WHERE clause not allowed for schema
guc.c
  5734 find_option 42602 invalid configuration parameter name "%"
  5766 find_option 42704 unrecognized configuration parameter "%"
  7466 parse_and_validate_value 22023 % kB is outside the valid range for parameter "%" (% .. %)
  7502 parse_and_validate_value 22023 % ms is outside the valid range for parameter "%" (% .. %)
  9827 MarkGUCPrefixReserved 42602 invalid configuration parameter name "%", removing it
  11974 call_bool_check_hook 25001 transaction read-write mode must be set before any query
  11974 call_bool_check_hook 25001 cannot set transaction read-write mode inside a read-only transaction
  12085 call_string_check_hook 22023 invalid value for parameter "%": "%"
  12085 call_string_check_hook 22023 role "%" does not exist
  12126 call_enum_check_hook 25001 SET TRANSACTION ISOLATION LEVEL must be called before any query
heap.c
  327 heap_create 42501 permission denied to create "%"
  596 CheckAttributeType 42P16 column "%" has pseudo-type %
  632 CheckAttributeType 42P16 composite type % cannot be made a member of itself
  1454 heap_create_with_catalog 42P07 relation "%" already exists
  2980 MergeWithExistingConstraint 42710 constraint "%" for relation "%" already exists
  3122 check_nested_generated_walker 42P17@ cannot use generated column "%" in column generation expression
  3130 check_nested_generated_walker 42P17@ cannot use whole-row variable in column generation expression
  3186 cookDefault 42P17 generation expression is not immutable
  3570 heap_truncate_check_FKs 0A000 cannot truncate a table referenced in a foreign key constraint
heapam.c
  4984 heap_lock_tuple 55P03 could not obtain lock on row in relation "%"
index.c
  222 index_check_primary_key 42P16 multiple primary keys for table "%" are not allowed
  819 index_create 0A000 nondeterministic collations are not supported for operator class "%"
indexam.c
  206 validate_relation_kind 42809 "%" is not an index
indexcmds.c
  689 DefineIndex 42809 cannot create index on relation "%"
  859 DefineIndex 0A000 access method "%" does not support included columns
  1103 DefineIndex 0A000 index creation on system columns is not supported
  1845 ComputeIndexAttrs 42703 column "%" named in key does not exist
  2199 ResolveOpClass 42704 operator class "%" does not exist for access method "%"
  3496 ReindexRelationConcurrently 0A000 cannot reindex system catalogs concurrently
int.c
  381 i4toi2 22003 smallint out of range
  661 in_range_int4_int4 22013 invalid preceding or following size in window function
  826 int4pl 22003 integer out of range
  869 int4div 22012 division by zero
int8.c
  470 int8pl 22003 bigint out of range
  1402 i8tooid 22003 OID out of range
inv_api.c
  285 inv_open 42704 large object % does not exist
  297 inv_open 42501 permission denied for large object %
json.c
  1034 json_build_object 22023 argument % cannot be null
jsonb.c
  758 datum_to_jsonb 22023 key value must be scalar, not array, composite, or json
  1185 jsonb_build_object 22023 argument list must have even number of elements
  1200 jsonb_build_object 22023 argument %: key must not be null
  1310 jsonb_object 2202E array must have even number of elements
  1317 jsonb_object 2202E array must have two columns
  1323 jsonb_object 2202E wrong number of array subscripts
  1425 jsonb_object_two_arg 2202E mismatched array dimensions
  1436 jsonb_object_two_arg 22004 null value not allowed for object key
  1735 jsonb_object_agg_transfn 22023 field name must not be null
  1965 cannotCastJsonbValue 22023 cannot cast jsonb % to type %
jsonbsubs.c
  68 jsonb_subscript_transform 42804@ jsonb subscript does not support slices
  115 jsonb_subscript_transform 42804@ subscript type % is not supported
  205 jsonb_subscript_check_subscripts 22004 jsonb subscript in assignment must not be null
jsonfuncs.c
  559 jsonb_object_keys 22023 cannot call jsonb_object_keys on a scalar
  564 jsonb_object_keys 22023 cannot call jsonb_object_keys on an array
  621 json_ereport_error 22P05@ unsupported Unicode escape sequence
  627 json_ereport_error 22P02@ invalid input syntax for type json
  783 okeys_array_start 22023 cannot call json_object_keys on an array
  796 okeys_scalar 22023 cannot call json_object_keys on a scalar
  1832 jsonb_array_length 22023 cannot get array length of a scalar
  1836 jsonb_array_length 22023 cannot get array length of a non-array
  2423 populate_array_report_expected_array 22P02 expected JSON array
  2487 populate_array_check_dimension 22P02 malformed JSON array
  2805 JsValueToJsObject 22023 cannot call populate_composite on %
  3347 get_record_type_from_query 0A000 could not determine row type for result of %
  3594 hash_array_start 22023 cannot call populate_composite on an array
  3605 hash_scalar 22023 cannot call populate_composite on a scalar
  4280 jsonb_delete 22023 cannot delete from scalar
  4425 jsonb_delete_idx 22023 cannot delete from object using integer index
  4493 jsonb_set 22023 cannot set path in scalar
  4535 jsonb_set_lax 22023 null_value_treatment must be "%", "%", "%", or "%"
  4548 jsonb_set_lax 22004 JSON value must not be null
  4607 jsonb_delete_path 22023 cannot delete path in scalar
  4823 setPath 22004 path element at position % is null
  4873 setPath 22023 cannot replace existing key
  5051 setPathArray 22P02 path element at position % is not an integer: "%"
  5068 setPathArray 22023 path element at position % is out of range: %
  5221 parse_jsonb_index_flags 22023 wrong flag type, only arrays and scalars are allowed
  5227 parse_jsonb_index_flags 22023 flag array element is not a string
  5248 parse_jsonb_index_flags 22023 wrong flag in flag array: "%"
jsonpath.c
  180 jsonPathFromCstring 22P02@ invalid input syntax for type jsonpath: "%"
  360 flattenJsonPathParseItem 42601@ @ is not allowed in root expressions
  366 flattenJsonPathParseItem 42601@ LAST is allowed only in array subscripts
jsonpath_exec.c
  358 jsonb_path_match_internal 22038 single boolean result is expected
  554 executeJsonPath 22023 "%" argument is not an object
  672 executeItemOptUnwrapTarget 2203A JSON object does not contain key "%"
  684 executeItemOptUnwrapTarget 2203A jsonpath member accessor can only be applied to an object
  713 executeItemOptUnwrapTarget 22039 jsonpath wildcard array accessor can only be applied to an array
  761 executeItemOptUnwrapTarget 22033 jsonpath array subscript is out of bounds
  818 executeItemOptUnwrapTarget 22039 jsonpath array accessor can only be applied to an array
  870 executeItemOptUnwrapTarget 2203C jsonpath wildcard member accessor can only be applied to an object
  1004 executeItemOptUnwrapTarget 22039 jsonpath item method .size() can only be applied to an array
  1057 executeItemOptUnwrapTarget 22036 numeric argument of jsonpath item method .double() is out of range for type double precision
  1078 executeItemOptUnwrapTarget 22036 string argument of jsonpath item method .double() is not a valid representation of a double precision number
  1091 executeItemOptUnwrapTarget 22036 jsonpath item method .double() can only be applied to a string or numeric value
  1584 executeBinaryArithmExpr 22038 left operand of jsonpath operator * is not a single numeric value
  1591 executeBinaryArithmExpr 22038 right operand of jsonpath operator % is not a single numeric value
  1659 executeUnaryArithmExpr 2203B operand of unary jsonpath operator % is not a numeric value
  1757 executeNumericItemMethod 22036 jsonpath item method % can only be applied to a numeric value
  1797 executeDateTimeMethod 22031 jsonpath item method .datetime() can only be applied to a string
  1900 executeDateTimeMethod 22031 datetime format is not recognized: "%"
  1970 executeKeyValueMethod 2203C jsonpath item method .keyvalue() can only be applied to an object
  2153 getJsonPathVariable 42704 could not find jsonpath variable "%"
  2417 getArrayIndex 22033 jsonpath array subscript is not a single numeric value
  2429 getArrayIndex 22033 jsonpath array subscript is out of integer range
  2606 checkTimezoneIsUsedForCast 0A000 cannot convert value from % to % without time zone usage
jsonpath_gram.y
  527 makeItemLikeRegex 42601@ invalid input syntax for type jsonpath
  583 jspConvertRegexFlags 0A000@ XQuery "%" flag (expanded regular expressions) is not implemented
jsonpath_scan.l
  285 jsonpath_yyerror 42601@ % at or near "%" of jsonpath input
  522 addUnicode 22P02@ invalid input syntax for type jsonpath
lock.c
  2026 LockRelease 01000 you don't own a lock of type %
lsyscache.c
  1139 get_cast_oid 42704 cast from type % to type % does not exist
mac.c
  91 macaddr_in 22P02@ invalid input syntax for type macaddr: "%"
mac8.c
  91 hex2_to_uchar 22P02@ invalid input syntax for type macaddr8: "%"
matview.c
  184 ExecRefreshMatView 0A000 "%" is not a materialized view
  197 ExecRefreshMatView 42601 CONCURRENTLY and WITH NO DATA options cannot be used together
  254 ExecRefreshMatView 55000 cannot refresh materialized view "%" concurrently
  651 refresh_by_match_merge 21000 new data for materialized view "%" contains duplicate rows without any null columns
mbutils.c
  1798 report_invalid_encoding_int 22021 invalid byte sequence for encoding "%": %
  1845 report_untranslatable_char 22P05 character with byte sequence % in encoding "%" has no equivalent in encoding "%"
misc.c
  811 parse_ident 22023 string is not a valid identifier: "%"
miscinit.c
  768 InitializeSessionUserId 28000 role "%" does not exist
multirangetypes.c
  160 multirange_in 22P02@ malformed multirange literal: "%",a)}"
  189 multirange_in 22P02@ malformed multirange literal: "%"
namespace.c
  400 RangeVarGetRelidExtended 55P03 could not obtain lock on relation "%"
  433 RangeVarGetRelidExtended 42P01 relation "%" does not exist
  655 RangeVarAdjustRelationPersistence 42P16 cannot create temporary relation in non-temporary schema
  2392 get_ts_parser_oid 42704 text search parser "%" does not exist
  2518 get_ts_dict_oid 42704 text search dictionary "%" does not exist
  2645 get_ts_template_oid 42704 text search template "%" does not exist
  3099 get_namespace_oid 3F000 schema "%" does not exist
  3697 get_collation_oid 42704 collation "%" for encoding "%" does not exist
  3752 get_conversion_oid 42704 conversion "%" does not exist
nbtinsert.c
  664 _bt_check_unique 23505 duplicate key value violates unique constraint "%"
network.c
  96 network_in 22P02@ invalid input syntax for type % "%"
  1483 inet_merge 22023 cannot merge addresses from different families
  1992 internal_inetpl 22003 result is out of range
nodeLimit.c
  372 recompute_limits 2201X OFFSET must not be negative
  398 recompute_limits 2201W LIMIT must not be negative
nodeModifyTable.c
  1662 ExecDelete 40001 could not serialize access due to concurrent delete
  2407 ExecUpdate 40001 could not serialize access due to concurrent update
  2608 ExecOnConflictUpdate 21000 ON CONFLICT DO UPDATE command cannot affect row a second time
  3053 ExecMergeMatched 21000 MERGE command cannot affect row a second time
nodeSamplescan.c
  258 tablesample_init 2202H TABLESAMPLE parameter cannot be null
  270 tablesample_init 2202G TABLESAMPLE REPEATABLE parameter cannot be null
nodeSubplan.c
  1157 ExecSetParamPlan 21000 more than one row returned by a subquery used as an expression
numeric.c
  1651 generate_series_step_numeric 22023 start value cannot be NaN
  1655 generate_series_step_numeric 22023 start value cannot be infinity
  1662 generate_series_step_numeric 22023 stop value cannot be NaN
  1666 generate_series_step_numeric 22023 stop value cannot be infinity
  1679 generate_series_step_numeric 22023 step size cannot be NaN
  1683 generate_series_step_numeric 22023 step size cannot be infinity
  1795 width_bucket_numeric 2201G operand, lower bound, and upper bound cannot be NaN
  1800 width_bucket_numeric 2201G lower and upper bounds must be finite
  1814 width_bucket_numeric 2201G lower bound cannot equal upper bound
  3565 numeric_fac 22003 factorial of a negative number is undefined
  4012 numeric_power 2201F zero raised to a negative power is undefined
  4285 numeric_int4_opt_error 0A000 cannot convert NaN to integer
  4289 numeric_int4_opt_error 0A000 cannot convert infinity to integer
  4365 numeric_int8 0A000 cannot convert NaN to bigint
  4369 numeric_int8 0A000 cannot convert infinity to bigint
  4406 numeric_int2 0A000 cannot convert NaN to smallint
  4410 numeric_int2 0A000 cannot convert infinity to smallint
  4600 numeric_pg_lsn 0A000 cannot convert NaN to pg_lsn
  4613 numeric_pg_lsn 22023 pg_lsn out of range
  6928 set_var_from_str 22P02@ invalid input syntax for type numeric: "%"
  7506 make_result_opt_error 22003 value overflows numeric format
  7593 apply_typmod 22003 numeric field overflow
  10227 ln_var 2201E cannot take logarithm of zero
  10231 ln_var 2201E cannot take logarithm of a negative number
  10452 power_var 2201F a negative number raised to a non-integer power yields a complex result
numutils.c
  150 pg_strtoint16 22003@ value "%" is out of range for type smallint
  156 pg_strtoint16 22P02@ invalid input syntax for type smallint: "%"
  226 pg_strtoint32 22003@ value "%" is out of range for type integer
  232 pg_strtoint32 22P02@ invalid input syntax for type integer: "%"
  310 pg_strtoint64 22003@ value "%" is out of range for type bigint
  316 pg_strtoint64 22P02@ invalid input syntax for type bigint: "%"
objectaddress.c
  2684 read_objtype_from_string 22023 unrecognized object type "%"
oid.c
  68 oidin_subr 22003@ value "%" is out of range for type oid
  84 oidin_subr 22P02@ invalid input syntax for type oid: "%"
opclasscmds.c
  123 OpFamilyCacheLookup 42704 operator family "%" does not exist for access method "%"
  860 AlterOpFamily 42501 must be superuser to alter an operator family
  959 AlterOpFamilyAdd 42P17 invalid function number %, must be between % and %
  1127 processTypesSpec 42601 one or two argument types must be specified
  1341 assignProcTypes 42P17 hash function % must have one argument
  1345 assignProcTypes 42P17 hash function % must return integer
  1459 storeOperators 42710 operator % already exists in operator family "%"
  1814 IsThereOpClassInNamespace 42710 operator class "%" for access method "%" already exists in schema "%"
  1837 IsThereOpFamilyInNamespace 42710 operator family "%" for access method "%" already exists in schema "%"
operatorcmds.c
  183 DefineOperator 42P13 operator right argument type must be specified
oracle_compat.c
  1041 chr 22023 character number must be positive
  1045 chr 54000 null character not permitted
  1163 repeat 54000 requested length too large
parse_agg.c
  589 check_agglevels_and_constraints 42803@ aggregate functions are not allowed in %
  682 check_agg_arguments 42803@ aggregate function calls cannot be nested
  695 check_agg_arguments 0A000@ outer-level aggregate cannot use a nested CTE
  718 check_agg_arguments 42803@ outer-level aggregate cannot contain a lower-level variable in its direct arguments
  803 check_agg_arguments_walker 0A000@ aggregate function calls cannot contain set-returning function calls
  1027 transformWindowFuncCall 42P20@ window functions are not allowed in %
  1291 parseCheckAggregates 42P19@ aggregate functions are not allowed in a recursive query's recursive term
  1484 check_ungrouped_columns_walker 42803@ column "%" must appear in the GROUP BY clause or be used in an aggregate function
  1656 finalize_grouping_exprs_walker 42803@ arguments to GROUPING must be grouping expressions of the associated query level
parse_clause.c
  190 setTargetTable 0A000 relation "%" cannot be the target of a modifying statement
  1137 transformFromClauseItem 0A000@ TABLESAMPLE clause can only be applied to tables and materialized views
  1803 checkExprIsVarFree 42P10@ argument of ROWS must not contain variables
  1842 checkTargetlistEntrySQL92 42P20@ window functions are not allowed in GROUP BY
  2018 findTargetlistEntrySQL92 42P10@ % BY position % is not in select list
  2664 transformWindowDefinitions 42P20@ window "%" is already defined
  2795 transformWindowDefinitions 42P20@ RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column
  2818 transformWindowDefinitions 42P20@ GROUPS mode requires an ORDER BY clause
  2888 transformDistinctClause 42P10@ % list
  2989 transformDistinctOnClause 42P10@ SELECT DISTINCT ON expressions must match initial ORDER BY expressions
  3184 transformOnConflictArbiter 42601@ ON CONFLICT DO UPDATE requires inference specification or constraint name
  3653 transformFrameOffset 0A000@ RANGE with offset PRECEDING/FOLLOWING is not supported for column type %
parse_coerce.c
  1180 coerce_to_boolean 42804@ argument of % must be type %, not type %
  1420 select_common_type 42804@ % and % cannot be matched
  2392 enforce_generic_type_consistency 42804 cannot determine element type of "%" argument
  2513 enforce_generic_type_consistency 42804 could not determine polymorphic type because input has type %
  2687 enforce_generic_type_consistency 42804 could not determine polymorphic type % because input has type %
parse_cte.c
  132 transformWithClause 0A000@ MERGE not supported in WITH query
  142 transformWithClause 42712 WITH query name "%" specified more than once
  307 analyzeCTE 42883 could not identify an equality operator for type %
  340 analyzeCTE 0A000@ WITH clause containing a data-modifying statement must be at the top level
  389 analyzeCTE 42804@ recursive query "%" column % has type % in non-recursive term but type % overall
  456 analyzeCTE 0A000 with a SEARCH or CYCLE clause, the left side of the UNION must be a SELECT
  461 analyzeCTE 42601 with a SEARCH or CYCLE clause, the right side of the UNION must be a SELECT
  476 analyzeCTE 42601@ search column "%" not in WITH query column list
  483 analyzeCTE 42701@ search column "%" specified more than once
  492 analyzeCTE 42601@ search sequence column name "%" already used in WITH query column list
  509 analyzeCTE 42601@ cycle column "%" not in WITH query column list
  516 analyzeCTE 42701@ cycle column "%" specified more than once
  525 analyzeCTE 42601@ cycle mark column name "%" already used in WITH query column list
  532 analyzeCTE 42601@ cycle path column name "%" already used in WITH query column list
  540 analyzeCTE 42601@ cycle mark column name and cycle path column name are the same
  550 analyzeCTE 42601@ search sequence column name and cycle mark column name are the same
  557 analyzeCTE 42601@ search sequence column name and cycle path column name are the same
  641 analyzeCTETargetList 42P10@ WITH query "%" has % columns available but % columns specified
  886 TopologicalSort 0A000@ mutual recursion between WITH items is not implemented
  938 checkWellFormedRecursion 42P19@ recursive query "%" must not contain data-modifying statements
  946 checkWellFormedRecursion 42P19@ recursive query "%" does not have the form non-recursive-term UNION [ALL] recursive-term
  981 checkWellFormedRecursion 0A000@ ORDER BY in a recursive query is not implemented
  987 checkWellFormedRecursion 0A000@ OFFSET in a recursive query is not implemented
  999 checkWellFormedRecursion 0A000 FOR UPDATE/SHARE in a recursive query is not implemented
  1070 checkWellFormedRecursionWalker 42P19@ recursive reference to query "%" must not appear within %
  1078 checkWellFormedRecursionWalker 42P19@ recursive reference to query "%" must not appear more than once
parse_expr.c
  345 unknown_attribute 42703@ column "%" not found in data type %
  351 unknown_attribute 42703@ could not identify column "%" in record data type
  527 transformColumnRef 0A000@ cannot use column reference in % expression
  838 transformParamRef 42P02@ there is no parameter $%
  1475 transformMultiAssignRef 0A000@ source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression
  1669 transformCaseExpr 0A000@ set-returning functions are not allowed in CASE
  1784 transformSubLink 0A000@ cannot use subquery in %
  2159 transformCoalesceExpr 0A000@ set-returning functions are not allowed in COALESCE
  2322 transformXmlExpr 42601@ XML attribute name "%" appears more than once
  2665 transformTypeCast 42846@ cannot cast type %
  2696 transformCollateClause 42804@ collations are not supported by type %
  2738 make_row_comparison_op 42601 unequal number of entries in row expressions
  2748 make_row_comparison_op 0A000@ cannot compare rows of zero length
  2839 make_row_comparison_op 0A000@ could not determine interpretation of row comparison operator ~~
parse_func.c
  192 ParseFuncOrColumn 42601@ argument name "%" used more than once
  203 ParseFuncOrColumn 42601@ positional argument cannot follow named argument
  285 ParseFuncOrColumn 42809@ % is not a procedure
  344 ParseFuncOrColumn 42809@ OVER specified, but generate_series is not a window function nor an aggregate function
  382 ParseFuncOrColumn 42809@ WITHIN GROUP is required for ordered-set aggregate percentile_cont
  512 ParseFuncOrColumn 42809@ sum is not an ordered-set aggregate, so it cannot have WITHIN GROUP
  570 ParseFuncOrColumn 42725@ function % is not unique
  620 ParseFuncOrColumn 42883@ procedure % does not exist
  629 ParseFuncOrColumn 42883@ function % does not exist
  760 ParseFuncOrColumn 42804@ VARIADIC argument must be an array
  907 ParseFuncOrColumn 42809@ count(*) must be used to call a parameterless aggregate function
  935 ParseFuncOrColumn 0A000@ window function calls cannot contain set-returning function calls
  2412 LookupFuncWithArgs 42809 % is not a function
  2422 LookupFuncWithArgs 42809 cp_testfunc1(integer) is not a procedure
  2484 LookupFuncWithArgs 42883 aggregate % does not exist
  2494 LookupFuncWithArgs 42883 could not find a function named "%"
  2499 LookupFuncWithArgs 42883 function % does not exist
  2512 LookupFuncWithArgs 42725 function name "%" is not unique
  2536 LookupFuncWithArgs 42725 routine name "%" is not unique
  2607 check_srf_call_placement 0A000@ set-returning functions must appear at top level of FROM
  2731 check_srf_call_placement 0A000@ set-returning functions are not allowed in %
parse_merge.c
  117 transformMergeStmt 42601 WITH RECURSIVE is not supported for MERGE statement
  164 transformMergeStmt 42601 unreachable WHEN clause specified after unconditional WHEN clause
  185 transformMergeStmt 0A000 cannot execute MERGE on relation "%"
  211 transformMergeStmt 42712 name "%" specified more than once
parse_node.c
  274 transformContainerSubscripts 42804@ cannot subscript type % because it does not support subscripting
parse_oper.c
  121 LookupOperName 42601 postfix operators are not supported
  128 LookupOperName 42883 operator does not exist: %
  225 get_sort_group_operators 42883@ could not identify an ordering operator for type %
  639 op_error 42725@ operator is not unique: time without time zone + time without time zone
  647 op_error 42883@ operator does not exist: %
  836 make_scalar_array_op 42809@ op ANY/ALL (array) requires array on right side
  878 make_scalar_array_op 42809@ op ANY/ALL (array) requires operator to yield boolean
parse_relation.c
  199 scanNameSpaceForRefname 42P09@ table reference "%" is ambiguous
  443 checkNameSpaceConflicts 42712 table name "%" specified more than once
  472 check_lateral_ref_ok 42P10@ invalid reference to FROM-clause entry for table "%"
  689 scanNSItemForColumn 42P10@ system column "%" reference in check constraint is invalid
  698 scanNSItemForColumn 42P10@ cannot use system column "%" in column generation expression
  898 colNameToVar 42702@ column reference "%" is ambiguous
  1392 parserOpenTable 42P01@ relation "%" does not exist
  1634 addRangeTableEntryForSubquery 42P10 table "%" has % columns available but % columns specified
  1776 addRangeTableEntryForFunction 42601@ a column definition list is redundant for a function with OUT parameters
  1782 addRangeTableEntryForFunction 42601@ a column definition list is redundant for a function returning a named composite type
  1789 addRangeTableEntryForFunction 42601@ a column definition list is only allowed for functions returning "%"
  1800 addRangeTableEntryForFunction 42601@ a column definition list is required for functions returning "%"
  2233 addRangeTableEntryForJoin 42P10 join expression "%" has % columns available but % columns specified
  2328 addRangeTableEntryForCTE 0A000@ WITH query "%" does not have a RETURNING clause
  3606 errorMissingRTE 42P01@ invalid reference to FROM-clause entry for table "%"
  3617 errorMissingRTE 42P01@ missing FROM-clause entry for table "%"
  3665 errorMissingColumn 42703@ column % does not exist
  3665 errorMissingColumn 42703@ column "%" does not exist
parse_target.c
  508 transformAssignedExpr 0A000@ cannot set an array element to DEFAULT
  513 transformAssignedExpr 0A000@ cannot set a subfield to DEFAULT
  587 transformAssignedExpr 42804@ column "%" is of type % but expression is of type %
  884 transformAssignmentIndirection 42804@ subscripted assignment to "%" requires type % but expression is of type %
  894 transformAssignmentIndirection 42804@ subfield "%" is of type % but expression is of type %
  1075 checkInsertTargets 42703@ column "%" of relation "%" does not exist
  1091 checkInsertTargets 42701@ column "%" specified more than once
parse_type.c
  270 typenameType 42704 type "%" does not exist
  270 typenameType 42704@ type "%" does not exist
  276 typenameType 42704 type "%" is only a shell
parse_utilcmd.c
  688 transformColumnDefinition 42601@ conflicting NULL/NOT NULL declarations for column "%" of table "%"
  733 transformColumnDefinition 0A000 identity columns are not supported on partitions
  742 transformColumnDefinition 42601@ multiple identity specifications for column "%" of table "%"
  781 transformColumnDefinition 42601@ multiple generation clauses specified for column "%" of table "%"
  799 transformColumnDefinition 0A000@ primary key constraints are not supported on foreign tables
  825 transformColumnDefinition 0A000@ foreign key constraints are not supported on foreign tables
  853 transformColumnDefinition 42601 both default and identity specified for column "%" of table "%"
  861 transformColumnDefinition 42601@ both default and generation expression specified for column "%" of table "%"
  869 transformColumnDefinition 42601@ both identity and generation expression specified for column "%" of table "%"
  924 transformTableConstraint 0A000@ unique constraints are not supported on foreign tables
  1018 transformTableLikeClause 42809@ relation "%" is invalid in LIKE clause
  2241 transformIndexConstraint 42P16@ multiple primary keys for table "%" are not allowed
  2440 transformIndexConstraint 42809@ index "%" column number % does not have default sorting behavior
  3983 setSchemaName 42P15 CREATE specifies a schema (schema_not_existing) different from the one being created %
  4294 transformPartitionRangeBounds 42P17 cannot specify NULL in range bound
  4392 transformPartitionBoundValue 42804@ specified value cannot be cast to type % for column "%"
parser.c
  466 str_udeescape 42601@ invalid Unicode escape
  495 str_udeescape 42601@ invalid Unicode surrogate pair
pg_collation.c
  108 CollationCreate 42710 collation "%" already exists
pg_constraint.c
  895 get_relation_constraint_oid 42704 constraint "%" for table "%" does not exist
pg_conversion.c
  65 ConversionCreate 42710 conversion "%" already exists
pg_enum.c
  228 AddEnumLabel 42602 invalid enum label "%"
  257 AddEnumLabel 42710 enum label "%" already exists, skipping
  264 AddEnumLabel 42710 enum label "%" already exists
  319 AddEnumLabel 22023 "%" is not an existing enum label
pg_lsn.c
  72 pg_lsn_in 22P02@ invalid input syntax for type pg_lsn: "%"
  261 pg_lsn_pli 0A000 cannot add NaN to pg_lsn
  295 pg_lsn_mii 0A000 cannot subtract NaN from pg_lsn
pg_namespace.c
  62 NamespaceCreate 42P06 schema "%" already exists
pg_proc.c
  190 ProcedureCreate 42P13 cannot determine result data type
  397 ProcedureCreate 42809 cannot change routine kind
  424 ProcedureCreate 42P13 cannot change return type of existing function
  501 ProcedureCreate 42P13 cannot change name of input parameter "%"
  528 ProcedureCreate 42P13 cannot remove parameter defaults from existing function
  876 fmgr_sql_validator 42P13 SQL functions cannot return type event_trigger
pg_publication.c
  523 publication_translate_columns 42P10 cannot use generated column "%" in publication column list
  1046 get_publication_oid 42704 publication "%" does not exist
pl_exec.c
  3043 exec_stmt_foreach_a 2202E slice dimension (%) is out of the valid range %..%
  3745 exec_stmt_raise 0Z002 RAISE without parameters cannot be used outside an exception handler
  3907 exec_stmt_raise P0001 %
pl_gram.y
  3924 read_cursor_args 42601@ value for parameter "%" of cursor "%" specified more than once
pl_scanner.c
  538 plpgsql_yyerror 42601@ missing expression at or near "%"
plancache.c
  730 RevalidateCachedQuery 0A000 cached plan must not change result type
plancat.c
  775 infer_arbiter_indexes 42809 ON CONFLICT DO UPDATE not supported with exclusion constraints
  885 infer_arbiter_indexes 42P10 there is no unique or exclusion constraint matching the ON CONFLICT specification
planner.c
  2079 preprocess_grouping_sets 0A000 could not implement GROUP BY
policy.c
  710 CreatePolicy 42710 policy "%" for table "%" already exists
portalcmds.c
  187 PerformPortalFetch 34000 cursor "%" does not exist
portalmem.c
  186 CreatePortal 42P03 cursor "%" already exists
  400 MarkPortalActive 55000 portal "%" cannot be run
postgres.c
  711 pg_analyze_and_rewrite_varparams 42P18 could not determine data type of parameter $%
  1081 exec_simple_query 25P02 current transaction is aborted, commands ignored until end of transaction block
  1419 exec_parse_message 42601 cannot insert multiple commands into a prepared statement
  1616 exec_bind_message 26000 unnamed prepared statement does not exist
  1674 exec_bind_message 08P01 bind message supplies % parameters, but prepared statement "%" requires %
  1900 exec_bind_message 22023 unsupported format code: %
  2071 exec_execute_message 34000 portal "%" does not exist
  3211 ProcessInterrupts 57P01 terminating connection due to administrator command
  3312 ProcessInterrupts 55P03 canceling statement due to lock timeout
  3319 ProcessInterrupts 57014 canceling statement due to statement timeout
  3349 ProcessInterrupts 57014 canceling statement due to user request
  3363 ProcessInterrupts 25P03 terminating connection due to idle-in-transaction timeout
  3374 ProcessInterrupts 57P05 terminating connection due to idle-session timeout
  3515 check_stack_depth 54001 stack depth limit exceeded
  4445 PostgresMain 08P01 terminating connection because protocol synchronization was lost
  4802 PostgresMain 08P01 invalid CLOSE message subtype %
  4837 PostgresMain 08P01 invalid DESCRIBE message subtype %
postinit.c
  948 InitPostgres 3D000 database "%" does not exist
postmaster.c
  2220 ProcessStartupPacket 0A000 unsupported frontend protocol %: server supports 3.0 to 3.0
  2332 ProcessStartupPacket 08P01 invalid startup packet layout: expected terminator as last byte
  2349 ProcessStartupPacket 28000 no PostgreSQL user name specified in startup packet
pqformat.c
  533 pq_copymsgbytes 08P01 insufficient data left in message
  640 pq_getmsgend 08P01 invalid message format
pquery.c
  643 PortalSetResultFormat 08P01 bind message has % result formats but query has % columns
  944 PortalRunSelect 55000 cursor can only scan forward
predicate.c
  4820 OnConflict_CheckForSerializationFailure 40001 could not serialize access due to read/write dependencies among transactions
prepare.c
  293 EvaluateParams 42601 wrong number of parameters for prepared statement "%"
  328 EvaluateParams 42804@ parameter $% of type % cannot be coerced to the expected type %
  412 StorePreparedStatement 42P05 prepared statement "%" already exists
  451 FetchPreparedStatement 26000 prepared statement "%" does not exist
proclang.c
  235 get_language_oid 42704 language "%" does not exist
pseudotypes.c
  210 anyrange_in 0A000 cannot accept a value of type %
publicationcmds.c
  711 CheckPubRelationColumnList 22023 cannot use column list for relation "%" in publication "%"
  773 CreatePublication 42710 publication "%" already exists
  1817 PublicationDropTables 42704 relation "%" is not part of the publication
  1934 AlterPublicationOwner_internal 42501 permission denied to change owner of publication "%"
rangetypes.c
  1064 range_union_internal 22000 result of range union would not be contiguous
  1710 range_serialize 22000 range lower bound must be less than or equal to range upper bound
  2256 range_parse 22P02@ malformed range literal: "%"
  2329 range_parse_bound 22P02@ malformed range literal: "%",a)"
regexp.c
  207 RE_compile_and_cache 2201B invalid regular expression: %
  429 parse_re_flags 22023 invalid regular expression option: "%"
  788 similar_escape_internal 22025 invalid escape string
  935 similar_escape_internal 2200C SQL regular expression may not contain more than two escape-double-quote separators
  1138 regexp_count 22023 invalid value for parameter "%": %
  1239 regexp_instr 22023 regexp_instr() does not support the "%" option
  1326 regexp_like 22023 regexp_like() does not support the "%" option
  1365 regexp_match 22023 regexp_match() does not support the "%" option
  1754 regexp_split_to_table 22023 regexp_split_to_table() does not support the "%" option
  1809 regexp_split_to_array 22023 regexp_split_to_array() does not support the "%" option
  1938 regexp_substr 22023 regexp_substr() does not support the "%" option
regproc.c
  99 regprocin 42883@ function "%" does not exist
  1637 regrolein 42602@ invalid name syntax
  1661 to_regrole 42602 invalid name syntax
relation.c
  62 relation_open XX000 could not open relation with OID %
reloptions.c
  1265 transformRelOptions 22023 unrecognized parameter namespace "%"
  1310 transformRelOptions 0A000 tables declared WITH OIDS are not supported
  1580 parseRelOptionsInternal 22023 unrecognized parameter "%"
  1692 parse_one_reloption 22023 parameter "%" specified more than once
  1708 parse_one_reloption 22023 invalid value for boolean option "%": %
  1726 parse_one_reloption 22023 value % out of bounds for option "%"
  1770 parse_one_reloption 22023 invalid value for enum option "%": %
rewriteDefine.c
  384 DefineQueryRewrite 55000 "%" is already a view
  436 DefineQueryRewrite 42809 cannot convert partition "%" to a view
  696 checkRuleResultList 42P17 RETURNING list has too many entries
  1004 RenameRewriteRule 42710 rule "%" for relation "%" already exists
rewriteHandler.c
  969 rewriteTargetListIU 428C9 cannot insert a non-DEFAULT value into column "%"
  996 rewriteTargetListIU 428C9 column "%" can only be updated to DEFAULT
  1139 process_matched_tle 42601 multiple assignments to same column "%"
  3231 rewriteTargetView 55000 cannot delete from view "%"
  3308 rewriteTargetView 0A000 cannot insert into column "%" of view "%"
rewriteManip.c
  1174 replace_rte_variables_mutator 0A000 WHERE CURRENT OF on a view is not implemented
rewriteSearchCycle.c
  408 rewriteSearchAndCycle 0A000 with a SEARCH or CYCLE clause, the recursive reference to WITH query "%" must be at the top level of its right-hand SELECT
rewriteSupport.c
  107 get_rewrite_oid 42704 rule "%" for relation "%" does not exist
ri_triggers.c
  2640 ri_ReportViolation 23503 removing partition "%" violates foreign key constraint "%"
  2650 ri_ReportViolation 23503 insert or update on table "%" violates foreign key constraint "%"
  2663 ri_ReportViolation 23503 update or delete on table "%" violates foreign key constraint "%" on table "%"
rowtypes.c
  103 record_in 0A000@ input of anonymous composite types is not implemented
  184 record_in 22P02@ malformed record literal: "%"
  955 record_cmp 42883 could not identify a comparison function for type %
  1021 record_cmp 42804 cannot compare record types with different numbers of columns
  1176 record_eq 42804 cannot compare dissimilar column types % and % at record column %
scan.l
  682 core_yylex 22025@ invalid Unicode escape
  1180 scanner_yyerror 42601@ syntax error at end of input
  1188 scanner_yyerror 42601@ % at or near "%"
schemacmds.c
  131 CreateSchemaCommand 42P06 schema "%" already exists, skipping
sequence.c
  677 nextval_internal 42501 permission denied for sequence seq3
  772 nextval_internal 2200H nextval: reached maximum value of sequence "%" (%)
  791 nextval_internal 2200H nextval: reached minimum value of sequence "%" (%)
  909 currval_oid 55000 currval of sequence "%" is not yet defined in this session
  928 lastval 55000 lastval is not yet defined in this session
  1014 do_setval 22003 setval: value % is out of bounds for sequence "%" (%..%)
  1189 init_sequence 42809 "%" is not a sequence
  1410 init_params 22023 % type must be smallint, integer, or bigint
  1446 init_params 22023 INCREMENT must not be zero
  1494 init_params 22023 MAXVALUE (%) is out of range for sequence data type smallint
  1526 init_params 22023 MINVALUE (%) is out of range for sequence data type smallint
  1534 init_params 22023 MINVALUE (%) must be less than MAXVALUE (%)
  1555 init_params 22023 START value (%) cannot be less than MINVALUE (%)
  1561 init_params 22023 START value (%) cannot be greater than MAXVALUE (%)
  1585 init_params 22023 RESTART value (%) cannot be less than MINVALUE (%)
  1591 init_params 22023 RESTART value (%) cannot be greater than MAXVALUE (%)
  1602 init_params 22023 CACHE (%) must be greater than zero
  1638 process_owned_by 42601 invalid OWNED BY option
  1664 process_owned_by 42809 sequence cannot be owned by relation "%"
  1676 process_owned_by 55000 sequence must be in same schema as table it is linked to
  1698 process_owned_by 0A000 cannot change ownership of identity sequence
signalfuncs.c
  71 pg_signal_backend 01000 PID % is not a PostgreSQL backend process
statscmds.c
  206 CreateStatistics 42710 statistics object "%" already exists, skipping
  225 CreateStatistics 54011 cannot have more than % columns in statistics
  684 AlterStatistics 00000 statistics object "%" does not exist, skipping
subscriptioncmds.c
  571 CreateSubscription 42501 must be superuser to create subscriptions
  591 CreateSubscription 42710 subscription "%" already exists
  1012 AlterSubscription 42704 subscription "%" does not exist
  1389 DropSubscription 00000 subscription "%" does not exist, skipping
  1699 AlterSubscriptionOwner_internal 42501 permission denied to change owner of subscription "%"
  1921 check_duplicates_in_publist 42710 publication name "%" used more than once
table.c
  110 table_openrv 42809 "%" is an index
tableam.c
  264 table_tuple_get_latest_tid 22023 tid (%, %) is not valid for relation "%"
tablecmds.c
  732 DefineRelation 42P16 ON COMMIT can only be used on temporary tables
  1318 DropErrorMsgNonExistent 00000 schema "%" does not exist, skipping
  1331 DropErrorMsgNonExistent 42704 % "%" does not exist
  1331 DropErrorMsgNonExistent 42P01 % "%" does not exist
  1337 DropErrorMsgNonExistent 00000 % "%" does not exist, skipping
  1397 RemoveRelations 0A000 DROP INDEX CONCURRENTLY does not support dropping multiple objects
  1867 ExecuteTruncateGuts 00000 truncate cascades to table "%"
  2444 MergeAttributes 42701 column "%" specified more than once
  2534 MergeAttributes 42809 cannot % temporary relation "%"
  3583 renameatt_internal 42703 column "%" does not exist
  4064 CheckTableNotInUse 55006 cannot % "%" because it is being used by active queries in this session
  6078 ATRewriteTable 23502 column "%" of relation "%" contains null values
  6095 ATRewriteTable 23514 check constraint "%" of relation "%" is violated by some row
  6120 ATRewriteTable 23514 partition constraint of relation "%" is violated by some row
  6386 ATSimplePermissions 42809 ALTER action % cannot be performed on relation "%"
  7031 report_type_used_in_column 0A000 cannot alter type "%" because column "%" uses it
  7043 report_type_used_in_column 0A000 cannot alter foreign table "%" because column "%" uses its row type
  7049 report_type_used_in_column 0A000 cannot alter table "%" because column "%" uses its row type
  7265 find_typed_table_dependencies 2BP01 cannot alter type "%" because it is the type of a typed table
  7398 ATExecAddColumn 42809 cannot add column to a partition
  7861 check_for_column_name_collision 42701 column name "%" conflicts with a system column name
  7869 check_for_column_name_collision 42701 column "%" of relation "%" already exists, skipping
  7876 check_for_column_name_collision 42701 column "%" of relation "%" already exists
  7986 ATExecDropNotNull 42601 column "%" of relation "%" is an identity column
  8029 ATExecDropNotNull 42P16 column "%" is in a primary key
  8460 ATExecAddIdentity 55000 column "%" of relation "%" must be declared NOT NULL before identity can be added
  8466 ATExecAddIdentity 55000 column "%" of relation "%" is already an identity column
  8472 ATExecAddIdentity 55000 column "%" of relation "%" already has a default value
  8610 ATExecDropIdentity 55000 column "%" of relation "%" is not an identity column
  8616 ATExecDropIdentity 00000 column "%" of relation "%" is not an identity column, skipping
  8845 ATExecSetStatistics 42703 column number % of relation "%" does not exist
  9232 ATExecDropColumn 42703 column "%" of relation "%" does not exist
  9239 ATExecDropColumn 00000 column "%" of relation "%" does not exist, skipping
  9251 ATExecDropColumn 0A000 cannot drop system column "%"
  9274 ATExecDropColumn 42P16 cannot drop column "%" because it is part of the partition key of relation "%"
  9507 ATExecAddIndexConstraint 0A000 ALTER TABLE / ADD CONSTRAINT USING INDEX is not supported on partitioned tables
  9533 ATExecAddIndexConstraint 00000 ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index "%" to "%"
  10129 ATAddForeignKeyConstraint 42804 foreign key constraint "%" cannot be implemented
  10306 validateFkOnDeleteSetColumns 42P10 column "%" referenced in ON DELETE SET action must be part of foreign key
  12141 transformColumnNameList 42703 column "%" referenced in foreign key constraint does not exist
  12147 transformColumnNameList 0A000 system columns cannot be used in foreign keys
  12402 transformFkeyCheckAttrs 42830 there is no unique constraint matching given keys for referenced table "%"
  12890 ATExecDropConstraint 42704 constraint "%" of relation "%" does not exist
  12897 ATExecDropConstraint 00000 constraint "%" of relation "%" does not exist, skipping
  13118 ATPrepAlterColumnType 42P16 cannot alter column "%" because it is part of the partition key of relation "%"
  13168 ATPrepAlterColumnType 42804 result of USING clause for column "%" cannot be cast automatically to type %
  13175 ATPrepAlterColumnType 42804 column "%" cannot be cast automatically to type %
  13207 ATPrepAlterColumnType 42809 "%" is not a table
  13305 ATPrepAlterColumnType 0A000 cannot convert whole-row table reference
  13486 ATExecAlterColumnType 42804 default for column "%" cannot be cast automatically to type %
  13588 ATExecAlterColumnType 0A000 cannot alter type of a column used by a view or rule
  14731 ATExecAlterColumnGenericOptions 0A000 cannot alter system column "%"
  16144 MergeAttributesIntoExisting 42804 child table "%" has different type for column "%"
  16554 RemoveInheritance 42P01 relation "%" is not a partition of relation "%"
  16560 RemoveInheritance 42P01 relation "%" is not a parent of relation "%"
  16843 ATExecAddOf 42804 table "%" has different type for column "%"
  17075 ATExecReplicaIdentity 42809 "%" is not an index for table "%"
  17125 ATExecReplicaIdentity 42809 index "%" cannot be used as replica identity because column "%" is nullable
  17511 AlterTableNamespace 0A000 cannot move an owned sequence into another schema
  18132 RangeVarCallbackForAlterRelation 42501 permission denied: "%" is a system catalog
  18560 ComputePartitionAttrs 42704 data type % has no default operator class for access method "%"
  18813 ATExecAttachPartition 42809 "%" is already a partition
  18926 ATExecAttachPartition 42804 table "%" contains column "%" not found in parent "%"
  20096 RangeVarCallbackForAttachIndex 42P17 "%" is not an index
  20530 GetAttributeCompression 0A000 column data type % does not support compression
  20537 GetAttributeCompression 22023 invalid compression method "%"
tablespace.c
  477 DropTableSpace 2BP01 tablespace "%" cannot be dropped because some objects depend on it
  544 DropTableSpace 55000 tablespace "%" is not empty
  636 create_tablespace_directories 58P01 directory "%" does not exist
  1492 get_tablespace_oid 42704 tablespace "%" does not exist
tid.c
  97 tidin 22P02@ invalid input syntax for type tid: "%"
timestamp.c
  435 timestamptz_in 22008@ timestamp out of range: "%"
  495 parse_sane_timezone 22023 invalid input syntax for type numeric time zone: "%"
  510 parse_sane_timezone 22023 numeric time zone "%" out of range
  725 float8_timestamptz 22008 timestamp cannot be NaN
  936 interval_in 22008@ interval out of range
  3343 interval_mul 22008 interval out of range
  4157 timestamptz_bin 0A000 timestamps cannot be binned into intervals containing months or years
  4168 timestamptz_bin 22008 stride must be greater than zero
  4191 timestamptz_bin 22008 timestamp out of range
  5272 timestamptz_part_common 22023 unit "%" not recognized for type timestamp with time zone
  5454 interval_part_common 22023 unit "%" not recognized for type interval
  5810 timestamptz_zone 22023 time zone "%" not recognized
  5983 generate_series_timestamptz 22023 step size cannot equal zero
trigger.c
  228 CreateTriggerFiringOn 42809 "%" is a table
  447 CreateTriggerFiringOn 42809 "%" is a foreign table
  773 CreateTriggerFiringOn 42710 trigger "%" for relation "%" already exists
  1455 get_trigger_oid 42704 trigger "%" for table "%" does not exist
ts_cache.c
  624 check_TSCurrentConfig 42704 text search configuration "%" does not exist
tsearchcmds.c
  251 DefineTSParser 42601 text search parser parameter "%" not recognized
  747 DefineTSTemplate 42601 text search template parameter "%" not recognized
  1234 getTokenTypes 22023 token type "%" does not exist
  1469 DropConfigurationMapping 00000 mapping for token type "%" does not exist, skipping
tsquery.c
  830 parse_tsquery 00000 text-search query doesn't contain lexemes: "%"
tsquery_cleanup.c
  406 cleanup_tsquery_stopwords 00000 text-search query contains only stop words or doesn't contain lexemes, ignored
tsvector_op.c
  787 array_to_tsvector 22004 lexeme array may not contain nulls
  793 array_to_tsvector 2200F lexeme array may not contain empty strings
  874 tsvector_filter 22004 weight array may not contain nulls
tsvector_parser.c
  130 prssyntaxerror 42601@ syntax error in tsvector: "%"
tuplesort.c
  4433 comparetup_index_btree 23505 could not create unique index "%"
typecmds.c
  273 DefineType 42710 type "%" does not exist
  326 DefineType 42601@ type attribute "%" not recognized
  812 DefineDomain 42804 collations are not supported by type %
  1187 DefineEnum 42710 type "%" already exists
  2823 AlterDomainNotNull 23502 column "%" of table "%" contains null values
  2936 AlterDomainDropConstraint 42704 constraint "%" of domain "%" does not exist
  2941 AlterDomainDropConstraint 00000 constraint "%" of domain "%" does not exist, skipping
  3252 validateDomainConstraint 23514 column "%" of table "%" contains values that violate the new constraint
user.c
  137 CreateRole 00000 SYSID can no longer be specified
  254 CreateRole 42501 must be superuser to create superusers
  261 CreateRole 42501 must be superuser to create replication users
  268 CreateRole 42501 must be superuser to create bypassrls users
  275 CreateRole 42501 permission denied to create role
  308 CreateRole 42710 role "%" already exists
  753 AlterRole 00000 empty string is not a valid password, clearing password
  957 DropRole 00000 role "%" does not exist, skipping
  969 DropRole 55006 current user cannot be dropped
  987 DropRole 42501 must be superuser to drop superusers
  1003 DropRole 2BP01 role "%" cannot be dropped because some objects depend on it
  1200 RenameRole 00000 MD5 password cleared because of role rename
  1324 ReassignOwnedObjects 42501 permission denied to reassign objects
  1398 AddRoleMems 42501 must be superuser to alter superusers
  1406 AddRoleMems 42501 must have admin option on role "%"
  1467 AddRoleMems XX000 role "%" cannot be a member of any role
  1479 AddRoleMems 0LP01 role "%" is a member of role "%"
  1495 AddRoleMems 00000 role "%" is already a member of role "%"
utility.c
  414 PreventCommandIfReadOnly 25006 cannot execute % in a read-only transaction
  1331 ProcessUtilitySlow 00000 relation "%" does not exist, skipping
uuid.c
  133 string_to_uuid 22P02@ invalid input syntax for type uuid: "%"
varbit.c
  404 bit 22026 bit string length % does not match type bit(%)
  755 varbit 22001 bit string too long for type bit varying(%)
  1822 bitsetbit 2202E bit index % out of valid range (%..%)
varchar.c
  155 bpchar_input 22001 value too long for type character(%)
  632 varchar 22001 value too long for type character varying(%)
varlena.c
  334 byteain 22P02@ invalid input syntax for type bytea
  955 text_substring 22011 negative substring length not allowed
  3556 byteaGetBit 2202E index % out of valid range, %..%
  4690 split_part 22023 field position must not be zero
  5856 text_format 22023 unrecognized format() type specifier "%"
  5926 text_format 22023 too few arguments for format()
  6085 text_format_parse_format 22023 format specifies argument %, but arguments are numbered from %
  6088 text_format_parse_format 22023 unterminated format() type specifier
  6151 text_format_string_conversion 22004 null values cannot be formatted as an SQL identifier
  6542 unistr 22023 invalid Unicode code point: 2FFFFF
  6606 unistr 42601 invalid Unicode escape
  6631 unistr 42601 invalid Unicode surrogate pair
view.c
  277 checkViewTupleDesc 42P16 cannot drop columns from view
  293 checkViewTupleDesc 42P16 cannot change name of view column "%" to "%"
  307 checkViewTupleDesc 42P16 cannot change data type of view column "%" from % to %
  466 DefineView 0A000 views must not contain SELECT INTO
  571 DefineView 00000 view "%" will be a temporary view
windowfuncs.c
  305 window_ntile 22014 argument of ntile must be greater than zero
  527 window_nth_value 22016 argument of nth_value must be greater than zero
wparser_def.c
  2651 prsd_headline 22023 value for "%" is too long
xact.c
  3489 PreventInTransactionBlock 25001 % cannot run inside a transaction block
  3590 CheckTransactionBlock 25P01 % can only be used in transaction blocks
  3590 CheckTransactionBlock 25P01 ROLLBACK TO SAVEPOINT can only be used in transaction blocks
  3590 CheckTransactionBlock 25P01 SAVEPOINT can only be used in transaction blocks
  3792 BeginTransactionBlock 25001 there is already a transaction in progress
  3905 EndTransactionBlock 25P01 COMMIT AND CHAIN can only be used in transaction blocks
  4107 UserAbortTransactionBlock 25P01 ROLLBACK AND CHAIN can only be used in transaction blocks
  4113 UserAbortTransactionBlock 25P01 there is no transaction in progress
  4327 ReleaseSavepoint 25P01 RELEASE SAVEPOINT can only be used in transaction blocks
  4431 RollbackToSavepoint 3B001 savepoint "%" does not exist
xid8funcs.c
  352 parse_snapshot 22P02@ invalid input syntax for type pg_snapshot: "%"
`
