# Only the tests of its models and fields: others send mail and serve HTTP.
export PYTHONPATH=$FILES TRYTOND_DATABASE__URI=${URL%/*}/ TRYTOND_DATABASE__PATH=$PWD DB_NAME=tryton DB_CACHE=$PWD/dumps
python3 -m unittest -v trytond.tests.test_{backend,copy,history,modelsql,mptt,order,rule,sequence,transaction,tree,union} \
  trytond.tests.test_field_{char,date,datetime,dict,float,many2many,many2one,multiselection,numeric,one2many,reference,text,timedelta}
