"""Notes that count their edits."""
from pathlib import Path

from django.contrib.postgres.indexes import GinIndex
from django.db import migrations, models


class Migration(migrations.Migration):
    dependencies = [("auth", "0001_initial")]
    operations = [
        migrations.CreateModel(
            "Note",
            [
                ("id", models.AutoField(primary_key=True)),
                ("title", models.CharField(max_length=20)),
                ("facts", models.JSONField(null=True)),
                ("author", models.ForeignKey("auth.User", models.CASCADE, null=True)),
            ],
            options={"db_table": "notes"},
        ),
        migrations.AlterField("Note", "title", models.TextField(unique=True)),
        migrations.AddField("Note", "edits", models.IntegerField(default=0)),
        migrations.AddIndex("Note", GinIndex(fields=["facts"], name="notes_facts")),
        migrations.RunSQL(Path("trigger-up.sql").read_text(), Path("trigger-down.sql").read_text()),
    ]
