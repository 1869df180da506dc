import { type RealApp, recordsAt, type Workspace } from '../app.ts';

const MODELS = `from django.db import models


class Note(models.Model):
    key = models.CharField(max_length=40)
`;
const VIEWS = `from django.http import JsonResponse
from django.views.decorators.csrf import csrf_exempt

from .models import Note


@csrf_exempt
def notes(request):
    if request.method == "POST":
        return JsonResponse(Note.objects.create(key=request.GET["id"]).pk, safe=False)
    return JsonResponse(list(Note.objects.values_list("key", flat=True)), safe=False)


def first(request):
    return JsonResponse(list(Note.objects.values()[:1]), safe=False)
`;

const manage = (workspace: Workspace, ...words: string[]) =>
  workspace.run('.venv/bin/python', '-B', 'manage.py', ...words);

export const app: RealApp = {
  origin: 'django-admin startproject of Django 5.2, with pip and SQLite',
  needs: ['python3'],
  records: recordsAt('/notes'),
  async generate(workspace) {
    await workspace.write('.gitignore', '.venv\n__pycache__\ndb.sqlite3\n');
    await workspace.run('python3', '-m', 'venv', '.venv');
    await workspace.run('.venv/bin/pip', 'install', '--no-compile', 'Django~=5.2.0');
    await workspace.write('requirements.txt', await workspace.run('.venv/bin/pip', 'freeze'));
    await workspace.run('.venv/bin/django-admin', 'startproject', 'mysite', '.');
    await manage(workspace, 'startapp', 'notes');
    await workspace.write('notes/models.py', MODELS);
    await workspace.write('notes/views.py', VIEWS);
    await workspace.edit('mysite/settings.py', (text) => text.replace('INSTALLED_APPS = [', "$&\n    'notes',"));
    await workspace.edit('mysite/urls.py', (text) =>
      text.replace(
        'urlpatterns = [',
        "from notes import views\n\n$&\n    path('notes', views.notes),\n    path('first', views.first),",
      ),
    );
    await manage(workspace, 'makemigrations');
  },
  async upgrade(workspace) {
    await workspace.write('notes/models.py', `${MODELS}    title = models.TextField(null=True)\n`);
    await manage(workspace, 'makemigrations');
  },
  isUpgraded: async (url) => (await (await fetch(`${url}/first`)).text()).includes('"title"'),
};
