// A website that `wagtail start` made: Django with PostgreSQL, uploads in a volume, and sessions in Redis.
import assert from 'node:assert/strict';
import { type App, USER, upTo } from '../app.ts';
import { answers, postgres } from '../compose.ts';
import { dayOf, imageOf, python } from '../images.ts';

const DAYS = {
  '7.2.3': '2026-03-05',
  '7.3.4': '2026-08-22',
  '7.4.5': '2026-12-09',
  '8.0.2': '2026-12-09',
  '8.1.1': '2026-12-09',
};
const SECTIONS = ['news', 'recipes', 'about'];
const [ARTICLES, DOCUMENTS] = [10, 20];

const BUILD = `python -m wagtail.bin.wagtail start bakery app > /dev/null; cd app
SECRET_KEY=none python manage.py collectstatic --settings bakery.settings.production --verbosity 0`;

const SETTINGS = `import os
from .base import MIDDLEWARE
SECRET_KEY = os.environ["SECRET_KEY"]
ALLOWED_HOSTS = os.environ.get("ALLOWED_HOSTS", "*").split(",")
MIDDLEWARE.insert(1, "whitenoise.middleware.WhiteNoiseMiddleware")
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": os.environ["PGDATABASE"]}}
CACHES = {"default": {"BACKEND": "django.core.cache.backends.redis.RedisCache", "LOCATION": os.environ["REDIS_URL"]}}
SESSION_ENGINE = "django.contrib.sessions.backends.cache"
WAGTAIL_GRAVATAR_PROVIDER_URL = None
WAGTAIL_ENABLE_UPDATE_CHECK = False
LOGGING = {"version": 1, "handlers": {"out": {"class": "logging.StreamHandler"}}, "root": {"handlers": ["out"]}}
`;

const TEMPLATE = `{% extends "base.html" %}
{% block content %}
<h1>{{ page.title }}</h1>
<p>{{ page.search_description }}</p>
<ul>{% for child in page.get_children.live %}<li><a href="{{ child.slug }}/">{{ child.title }}</a></li>{% endfor %}</ul>
{% endblock %}
`;

const SEED = `from django.contrib.auth.models import User
from django.core.files.base import ContentFile
from home.models import HomePage
from wagtail.documents.models import Document
ada = User.objects.create_superuser("${USER.name}", "${USER.email}", "${USER.password}")
def publish(parent, slug, title):
    page = parent.add_child(instance=HomePage(slug=slug, title=title, search_description="Fresh bread.", owner=ada))
    page.save_revision(user=ada, log_action=True).publish(user=ada)
    return page
home = HomePage.objects.get()
for name in ${JSON.stringify(SECTIONS)}:
    section = publish(home, name, name.title())
    for n in range(1, ${ARTICLES + 1}):
        publish(section, f"article-{n}", f"Article {n} of {name}")
for n in range(1, ${DOCUMENTS + 1}):
    Document.objects.create(title=f"Menu {n}", file=ContentFile(f"The menu of week {n}".encode(), name=f"menu-{n}.txt"))
`;

export const wagtail: App = {
  name: 'wagtail',
  isHeldOut: true,
  versions: Object.keys(DAYS),
  port: 8000,
  image: (version) =>
    imageOf(
      [
        ...python(`wagtail==${version} gunicorn whitenoise redis 'psycopg[binary]'`, dayOf(DAYS, version), BUILD),
        { texts: { '/app/bakery/settings/local.py': SETTINGS, '/app/home/templates/home/home_page.html': TEMPLATE } },
      ],
      {
        Env: ['DJANGO_SETTINGS_MODULE=bakery.settings.production'],
        Cmd: ['sh', '-ec', 'python manage.py migrate --noinput; exec gunicorn --bind=0.0.0.0:8000 bakery.wsgi'],
        ExposedPorts: { '8000/tcp': {} },
      },
    ),
  files: (image) => ({
    'compose.yaml': `volumes:
  db:
  sessions:
  media:
services:
  ${postgres('bakery')}
  redis:
    image: redis:7
    restart: unless-stopped
    volumes:
      - sessions:/data
  web:
    image: ${image}
    restart: unless-stopped
    environment:
      SECRET_KEY: a-key-that-signs-the-sessions
      PGHOST: db
      PGDATABASE: bakery
      PGUSER: bakery
      PGPASSWORD: database-password
      REDIS_URL: redis://redis:6379/0
    ports:
      - "8000:8000"
    volumes:
      - media:/app/media
    depends_on:
      db: { condition: service_healthy }
      redis: { condition: service_started }
    ${answers(8000, '/admin/login/')}
`,
  }),
  async seed(site) {
    await site.exec('web', 'python', 'manage.py', 'shell', '--command', `exec(${JSON.stringify(SEED)}, {})`);
  },
  async logIn(user) {
    const { url } = await user.submit('/admin/login/', { username: USER.name, password: USER.password });
    assert.equal(url.pathname, '/admin/');
  },
  async browse(user) {
    const pages = [
      'pages/3/',
      'pages/4/?ordering=title',
      'pages/5/edit/',
      'pages/5/history/',
      'pages/search/?q=article',
    ];
    for (const path of ['', ...pages, 'documents/', 'images/', 'users/', 'reports/site-history/', 'account/']) {
      await user.open(`/admin/${path}`);
    }
    // The menu's script calls what the page names. Older versions name no address for it.
    const explorer = /"EXPLORER": "([^"]+)"/.exec((await user.open('/admin/')).text)?.[1]?.replace('999999', '3');
    await user.json(explorer ?? '/admin/api/main/pages/?child_of=3&for_explorer=1');
    await user.open('/news/article-1/');
  },
  async browseAnonymously(visitor) {
    for (const path of ['/', '/search/?query=article', '/admin/']) await visitor.open(path);
    for (const name of SECTIONS) {
      await visitor.open(`/${name}/`);
      await visitor.open(`/${name}/article-2/`, `Article 2 of ${name}`);
    }
    for (const path of ['/documents/1/menu-1.txt', '/robots.txt', '/wp-admin/']) await visitor.fetch(path);
  },
  async checkData(user) {
    await user.open('/admin/pages/4/', ...upTo(ARTICLES).map((n) => `Article ${n} of news`));
    await user.open(`/documents/${DOCUMENTS}/menu-${DOCUMENTS}.txt`, `The menu of week ${DOCUMENTS}`);
  },
  browserCheck: `await page.goto('/admin/');
await page.fill('[name=username]', '${USER.name}');
await page.fill('[name=password]', '${USER.password}');
await page.press('[name=password]', 'Enter');
await page.getByRole('button', { name: 'Pages' }).click();
await page.getByRole('dialog').getByText('Home').first().waitFor();`,
};
