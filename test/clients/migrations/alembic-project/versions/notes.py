"""Notes that count their edits."""
from pathlib import Path

import sqlalchemy as sa
from alembic import op
from sqlalchemy.dialects.postgresql import JSONB

revision = "notes"
down_revision = None


def upgrade():
    op.create_table(
        "notes",
        sa.Column("id", sa.Integer, primary_key=True),
        sa.Column("title", sa.String(20), nullable=False, unique=True),
        sa.Column("facts", JSONB),
    )
    op.alter_column("notes", "title", type_=sa.Text)
    op.add_column("notes", sa.Column("edits", sa.Integer, nullable=False))
    op.create_index("notes_facts", "notes", ["facts"], postgresql_using="gin")
    op.execute(Path("trigger-up.sql").read_text())


def downgrade():
    op.execute(Path("trigger-down.sql").read_text())
    reflected = sa.Table("notes", sa.MetaData(), autoload_with=op.get_bind())
    (index,) = reflected.indexes
    op.drop_index(index.name)
    op.drop_table("notes")
