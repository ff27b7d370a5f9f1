from django.db import migrations, models


class Migration(migrations.Migration):
    operations = [
        migrations.CreateModel(
            "Note",
            [
                ("id", models.AutoField(auto_created=True, primary_key=True)),
                ("file", models.FileField()),
                ("words", models.IntegerField(null=True)),
            ],
        )
    ]
