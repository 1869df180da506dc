// RDMO, for plans of research data: Django with SQLite, and pages that load their data by scripts.
import assert from 'node:assert/strict';
import { type App, USER, upTo } from '../app.ts';
import { answers } from '../compose.ts';
import { dayOf, imageOf, python } from '../images.ts';

const DAYS = {
  '2.4.0': '2025-12-17',
  '2.4.1': '2026-03-11',
  '2.4.4': '2026-03-28',
  '2.5.2': '2026-10-08',
};
const PROJECTS = 12;
const API = '/api/v1/projects/projects';

/** What an operator's copy of `rdmo-app` holds. WhiteNoise takes the place of a web server for static files. */
const SITE = {
  '/app/config/settings.py': `import os
from rdmo.core.settings import *
SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = os.environ.get("ALLOWED_HOSTS", "*").split(",")
DATABASES["default"]["NAME"] = os.environ.get("DATABASE_PATH", "/data/rdmo.sqlite3")
MEDIA_ROOT = "/data/media"
STATIC_ROOT = "/app/static"
MIDDLEWARE.insert(1, "whitenoise.middleware.WhiteNoiseMiddleware")
WHITENOISE_AUTOREFRESH = True
LOGGING = {"version": 1, "handlers": {"out": {"class": "logging.StreamHandler"}}, "root": {"handlers": ["out"]}}
`,
  '/app/config/urls.py': `from django.contrib import admin
from django.urls import include, path
from rdmo.core.views import about, home
urlpatterns = [
    path("", home, name="home"),
    path("about/", about, name="about"),
    path("", include("rdmo.core.urls")),
    path("api/v1/", include("rdmo.core.urls.v1")),
    path("admin/", admin.site.urls),
]
`,
  '/app/config/wsgi.py': 'from django.core.wsgi import get_wsgi_application\napplication = get_wsgi_application()\n',
};

const START = `django-admin migrate; django-admin collectstatic --noinput
exec gunicorn --bind=0.0.0.0:8000 config.wsgi`;

const SEED = `from django.contrib.auth.models import User
from django.contrib.sites.models import Site
from rdmo.domain.models import Attribute
from rdmo.projects.models import Membership, Project, Value
from rdmo.questions.models import Catalog
ada = User.objects.create_superuser("${USER.name}", "${USER.email}", "${USER.password}")
prefix = "https://example.org/terms"
catalog = Catalog.objects.create(uri_prefix=prefix, uri_path="plan", title_lang1="A plan for data")
attributes = [Attribute.objects.create(uri_prefix=prefix, key=f"question-{n}") for n in range(10)]
for n in range(1, ${PROJECTS + 1}):
    project = Project.objects.create(title=f"Study {n}", catalog=catalog, site=Site.objects.get_current())
    Membership.objects.create(project=project, user=ada, role="owner")
    for attribute in attributes:
        Value.objects.create(project=project, attribute=attribute, text="We keep it for ten years.")
`;

export const rdmo: App = {
  name: 'rdmo',
  versions: ['2.4.0', '2.4.4', '2.5.2'],
  port: 8000,
  image: (version) =>
    imageOf([...python(`rdmo==${version} gunicorn whitenoise`, dayOf(DAYS, version)), { texts: SITE }], {
      Env: ['DJANGO_SETTINGS_MODULE=config.settings', 'PYTHONPATH=/app'],
      Cmd: ['sh', '-ec', START],
      ExposedPorts: { '8000/tcp': {} },
    }),
  files: (image) => ({
    'compose.yaml': `volumes:
  data:
services:
  web:
    image: ${image}
    restart: unless-stopped
    environment:
      SECRET_KEY: a-key-that-signs-the-sessions
    ports:
      - "8000:8000"
    volumes:
      - data:/data
    ${answers(8000, '/admin/login/')}
`,
  }),
  async seed(site) {
    await site.exec('web', 'django-admin', 'shell', '--command', `exec(${JSON.stringify(SEED)}, {})`);
  },
  async logIn(user) {
    const { url } = await user.submit('/account/login/', { username: USER.name, password: USER.password });
    assert.equal(url.pathname, '/projects/');
  },
  async browse(user) {
    for (const path of ['/projects/', '/projects/1/', '/projects/create/', '/account/', '/about/', '/management/']) {
      await user.open(path);
    }
    for (const path of ['core/settings/', 'accounts/users/current/', 'projects/catalogs/', 'domain/attributes/']) {
      await user.json(`/api/v1/${path}`);
    }
    await user.json(`${API}/?page=1&ordering=title`);
  },
  async browseAnonymously(visitor) {
    for (const path of ['/', '/projects/']) await visitor.open(path);
    for (const path of ['/robots.txt', '/favicon.ico']) await visitor.fetch(path);
  },
  async checkData(user) {
    for (const n of upTo(3)) await user.open(`/projects/${n}/`, `Study ${n}`);
    assert.equal((await user.json<{ count: number }>(`${API}/?page=1`)).count, PROJECTS);
    assert.equal((await user.json<unknown[]>(`${API}/1/values/`)).length, 10);
  },
  browserCheck: `await page.goto('/account/login/');
await page.fill('[name=username]', '${USER.name}');
await page.fill('[name=password]', '${USER.password}');
await page.press('[name=password]', 'Enter');
await page.getByText('Study 12').first().waitFor();`,
};
