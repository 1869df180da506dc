// Gitea: one program of Go with SQLite, Git repositories, and sessions in files. Its installer sets it up.
import assert from 'node:assert/strict';
import { until } from '../../../../tests/e2e/lib/until.ts';
import { type App, USER, upTo } from '../app.ts';
import { answers } from '../compose.ts';
import { conda, imageOf } from '../images.ts';

const REPOSITORIES = { shop: true, notes: true, website: false };
const ISSUES = 12;

/** The paths are those of the official image. */
const ENTRYPOINT = `#!/bin/sh
set -e
file=$GITEA_CUSTOM/conf/app.ini
if [ ! -e "$file" ]; then
  mkdir -p /data/git "$GITEA_CUSTOM/conf"
  printf '[database]\\nDB_TYPE = sqlite3\\nPATH = %s/gitea.db\\n' "$GITEA_WORK_DIR" > "$file"
  chown -R git:git /data/git "$GITEA_CUSTOM" "$GITEA_WORK_DIR"
fi
exec start-stop-daemon --start --chuid git:git --pidfile /none --exec /usr/local/bin/gitea -- web
`;

const GIT = {
  programs: { '/usr/bin/git': '/usr/bin/git' },
  texts: {
    '/etc/passwd': 'root:x:0:0::/root:/bin/sh\ngit:x:1000:1000::/data/git:/bin/bash\n',
    '/etc/group': 'root:x:0:\ngit:x:1000:\n',
    '/usr/local/bin/entrypoint': ENTRYPOINT,
  },
  script:
    'mkdir -p app usr/share/git-core/templates; for name in upload receive; do ln -s git usr/bin/git-$name-pack; done',
};

const program = (version: string) => ({
  script: `${conda('gitea', `--no-deps gitea=${version}`)}
    mkdir -p usr/local/bin; mv opt/gitea/bin/gitea usr/local/bin; rm -r opt`,
});

export const gitea: App = {
  name: 'gitea',
  versions: ['1.25.4', '1.25.5'],
  port: 3000,
  image: (version) =>
    imageOf([GIT, program(version)], {
      Env: ['GITEA_CUSTOM=/data/gitea', 'GITEA_WORK_DIR=/data/gitea', 'USER=git', 'HOME=/data/git'],
      Cmd: ['entrypoint'],
      ExposedPorts: { '3000/tcp': {} },
      Volumes: { '/data': {} },
    }),
  files: (image) => ({
    'compose.yaml': `volumes:
  data:
services:
  web:
    image: ${image}
    restart: unless-stopped
    environment:
      TZ: Europe/Oslo
    ports:
      - "3000:3000"
    volumes:
      - data:/data
    ${answers(3000, '/api/healthz')}
`,
  }),
  async seed(site) {
    const admin = site.visitor();
    await admin.submit('/', {
      admin_name: USER.name,
      admin_email: USER.email,
      admin_passwd: USER.password,
      admin_confirm_passwd: USER.password,
      app_url: `${site.url}/`,
    });
    await until(() => admin.json('/api/v1/version').catch(() => null), Boolean, { againMs: 500 });
    const basic = { authorization: `Basic ${btoa(`${USER.name}:${USER.password}`)}` };
    const request = { data: { name: 'import', scopes: ['all'] }, headers: basic };
    admin.useToken((await admin.json<{ sha1: string }>(`/api/v1/users/${USER.name}/tokens`, request)).sha1);
    for (const [name, isPrivate] of Object.entries(REPOSITORIES)) {
      const repository = `/api/v1/repos/${USER.name}/${name}`;
      await admin.json('/api/v1/user/repos', {
        data: { name, private: isPrivate, auto_init: true, readme: 'Default' },
      });
      await admin.json(`${repository}/contents/plan.md`, { data: { content: btoa(`# The plan for ${name}\n`) } });
      for (const n of upTo(ISSUES)) {
        await admin.json(`${repository}/issues`, { data: { title: `Task ${n} of ${name}`, body: 'Please do it.' } });
        await admin.json(`${repository}/issues/${n}/comments`, { data: { body: `I am at task ${n}.` } });
      }
    }
  },
  async logIn(user) {
    const { url } = await user.submit('/user/login', { user_name: USER.name, password: USER.password });
    assert.equal(url.pathname, '/');
  },
  async browse(user) {
    await user.open('/', 'dashboard-repo-list');
    await user.json('/repo/search?sort=updated&order=desc&uid=1&q=&page=1&limit=15');
    await user.open('/issues?type=your_repositories&state=open', 'Task 12 of website');
    for (const path of ['/pulls', '/notifications', '/user/settings', '/ada?tab=activity', '/-/admin']) {
      await user.open(path);
    }
    for (const path of ['', '/issues?q=task&state=open', '/issues/3', '/commits/branch/main', '/settings']) {
      await user.open(`/ada/shop${path}`);
    }
  },
  async browseAnonymously(visitor) {
    for (const path of ['/', '/explore/repos', '/explore/users', '/user/login', '/ada']) await visitor.open(path);
    for (const path of ['', '/issues', '/issues/1', '/src/branch/main/plan.md', '/commits/branch/main']) {
      await visitor.open(`/ada/website${path}`);
    }
    for (const path of ['/robots.txt', '/ada/shop', '/wp-login.php']) await visitor.fetch(path);
  },
  async checkData(user) {
    for (const name of Object.keys(REPOSITORIES)) {
      await user.open(`/ada/${name}/src/branch/main/plan.md`, `The plan for ${name}`);
      await user.open(`/ada/${name}/issues/${ISSUES}`, `Task ${ISSUES} of ${name}`, `I am at task ${ISSUES}.`);
    }
  },
  browserCheck: `await page.goto('/user/login');
await page.fill('[name=user_name]', '${USER.name}');
await page.fill('[name=password]', '${USER.password}');
await page.press('[name=password]', 'Enter');
await page.locator('#dashboard-repo-list').getByText('ada/shop').waitFor();`,
};
