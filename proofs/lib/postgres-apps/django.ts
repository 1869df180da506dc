import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { fourDigits, type PostgresApp } from './versions.ts';

const URLS = `from django.http import JsonResponse
from django.urls import path
from django.views.decorators.csrf import csrf_exempt

from notes.models import VERSION, Note


@csrf_exempt
def notes(request):
    if request.method == "POST":
        return JsonResponse(Note.objects.get(pk=Note.objects.create(key=request.GET["id"]).pk).key, safe=False)
    return JsonResponse([note.key for note in Note.objects.all()], safe=False)


urlpatterns = [path("", lambda request: JsonResponse(VERSION, safe=False)), path("notes", notes)]
`;

/** `django-admin startproject` with psycopg and dj-database-url. Its release command is `manage.py migrate`. */
export const django: PostgresApp = {
  needs: 'python3',
  async generate(workspace) {
    await workspace.write('.gitignore', '.venv\n__pycache__\n');
    await workspace.run('python3', '-m', 'venv', '.venv');
    const packages = ['Django~=5.2.0', 'psycopg[binary]', 'dj-database-url'];
    await workspace.run('.venv/bin/pip', 'install', '--no-compile', ...packages);
    await workspace.write('requirements.txt', await workspace.run('.venv/bin/pip', 'freeze'));
    await workspace.run('.venv/bin/django-admin', 'startproject', 'mysite', '.');
    await workspace.run('.venv/bin/python', '-B', 'manage.py', 'startapp', 'notes');
    await workspace.write('mysite/urls.py', URLS);
    await workspace.edit('mysite/settings.py', (text) =>
      text
        .replace('INSTALLED_APPS = [', "$&\n    'notes',")
        .replace(
          /^DATABASES = \{[^]*?^\}/m,
          "import dj_database_url\n\nDATABASES = {'default': dj_database_url.config()}",
        ),
    );
  },
  async write(workspace, number, table, migration) {
    const fields = table.columns.map(({ name, type, value }) => {
      const option = value === null ? 'null=True' : `default=${JSON.stringify(value)}`;
      return `    ${name} = models.${type === 'integer' ? 'Integer' : 'Text'}Field(${option})\n`;
    });
    await workspace.write(
      'notes/models.py',
      `from django.db import models\n\nVERSION = ${number}\n\n\nclass Note(models.Model):\n` +
        `    key = models.TextField()\n${fields.join('')}\n    class Meta:\n        db_table = "${table.name}"\n`,
    );
    if (migration === undefined) return;
    const names = await readdir(join(workspace.directory, 'notes/migrations'));
    const earlier = names.flatMap((name) => (/^\d/.test(name) ? `("notes", "${name.slice(0, -3)}")` : []));
    await workspace.write(
      `notes/migrations/${fourDigits(number)}_change.py`,
      'from django.db import migrations\nfrom django.db.models import *\n\n\nclass Migration(migrations.Migration):\n' +
        `    dependencies = [${earlier.join(', ')}]\n    operations = [migrations.${migration.django}]\n`,
    );
  },
};
