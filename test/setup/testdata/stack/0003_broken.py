from django.db import migrations


class Migration(migrations.Migration):
    dependencies = [("shop", "0002_column")]
    operations = [migrations.RunSQL("alter table odrers add v3 int")]
