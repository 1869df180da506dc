import type { Workspace } from '../../../proofs/lib/real-apps/app.ts';
import { app as django } from '../../../proofs/lib/real-apps/apps/django.ts';
import type { App } from '../app.ts';

const VIEW = `

def version(request):
    return JsonResponse({"version": "version-0", "notes": Note.objects.count()})
`;

export async function addVersion(workspace: Workspace): Promise<void> {
  await workspace.edit('notes/views.py', (text) => text + VIEW);
  await workspace.edit('mysite/urls.py', (text) =>
    text.replace('urlpatterns = [', "$&\n    path('version', views.version),"),
  );
}

export const app: App = {
  origin: django.origin,
  needs: django.needs,
  versionFile: 'notes/views.py',
  async generate(workspace) {
    await django.generate(workspace);
    await addVersion(workspace);
    await workspace.edit('requirements.txt', (text) => `${text}gunicorn==23.0.0\nwhitenoise==6.9.0\n`);
    await workspace.edit('mysite/settings.py', (text) =>
      `${text}STATIC_ROOT = BASE_DIR / 'staticfiles'\n`
        .replace('DEBUG = True', 'DEBUG = False')
        .replace('ALLOWED_HOSTS = []', "ALLOWED_HOSTS = ['127.0.0.1']")
        .replace("SecurityMiddleware',", "$&\n    'whitenoise.middleware.WhiteNoiseMiddleware',"),
    );
  },
  upgrade: (workspace) =>
    workspace.edit('requirements.txt', (text) => text.replace('gunicorn==23.0.0', 'gunicorn==22.0.0')),
  byHand: {
    // The Python that Idunn's user can reach too.
    setUp: [['/usr/bin/python3', '-m', 'venv', '.venv']],
    steps: () => [
      ['.venv/bin/pip', 'install', '-r', 'requirements.txt'],
      ['.venv/bin/python', 'manage.py', 'collectstatic', '--noinput'],
      ['.venv/bin/python', 'manage.py', 'migrate', '--noinput'],
    ],
    start: (port) => ['.venv/bin/gunicorn', '--workers=2', `--bind=127.0.0.1:${port}`, 'mysite.wsgi'],
  },
};
