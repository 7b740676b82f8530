"""Which of SQLAlchemy's and Alembic's tests run: also those that a dialect must ask for. PostgreSQL then shows which of them count."""
from alembic.testing.requirements import SuiteRequirements as Alembic
from sqlalchemy.testing import exclusions
from sqlalchemy.testing.requirements import SuiteRequirements as SQLAlchemy

ASKED_FOR = """
    array_type autocommit check_constraint_reflection comment_reflection comments computed_columns computed_columns_stored
    computed_columns_reflect_persisted cross_schema_fk_reflection ctes ctes_on_dml ctes_with_update_delete datetime_timezone
    datetime_historic date_historic delete_from except_ fetch_first fetch_ties fetch_no_order_by fetch_offset_with_options
    fk_initially fk_deferrable foreign_key_constraint_name_reflection foreign_key_constraint_option_reflection_ondelete
    foreign_key_constraint_option_reflection_onupdate identity_columns identity_columns_alter identity_columns_standard
    index_reflects_included_columns indexes_with_expressions infinity_floats intersect json_type
    precision_numerics_enotation_large precision_numerics_many_significant_digits precision_numerics_retains_significant_digits
    reflects_pk_names regexp_match regexp_replace savepoints server_side_cursors table_ddl_if_exists index_ddl_if_exists
    table_value_constructor temp_table_names temporary_views time_timezone tuple_in update_from views window_functions
""".split()


class Requirements(Alembic, SQLAlchemy):
    pass


for name in ASKED_FOR:
    setattr(Requirements, name, property(lambda self: exclusions.open()))
