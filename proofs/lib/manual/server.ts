import type { Chapter } from './step.ts';

const NOTES = '/srv/src/notes';

const SECOND_USER = `
useradd --create-home --password '*' ada
install -D --owner ada /root/.ssh/authorized_keys /home/ada/.ssh/authorized_keys
page_block guides/remote.md NOPASSWD > /etc/sudoers.d/ada`;

/** The guides' examples show the project `shop`. Here a service with a recipe takes the same commands. */
const AS_NOTES = { shop: 'notes' };

const SETUP_ANSWERS = { 'Go on?': 'echo y', 'Install that now?': 'echo n' };

/** One server from its setup to an upgrade, and two that take over from its backups. */
export const server: Chapter = [
  {
    page: 'docs/guides/server.md',
    begins: 'sudo idunn setup',
    answers: SETUP_ANSWERS,
    shows: /starts at boot as idunn-main/,
  },
  {
    page: 'docs/guides/server.md',
    begins: 'cd my-service',
    directory: '/srv/src',
    before: 'repository my-service',
    answers: { 'Build it now': 'echo n' },
    shows: /my-service is live at/,
  },
  {
    page: 'docs/guides/logs.md',
    begins: 'idunn exec notes',
    before: `idunn remove my-service --confirm my-service --no-backup; rm $bindings/my-service.toml
      described notes 8100; mkdir scripts
      echo 'import os, sqlite3
database = sqlite3.connect(os.environ["DATABASE_PATH"], isolation_level=None)
database.execute("INSERT INTO notes (text) VALUES (?)", ["mended"])' > scripts/mend.py
      commit; idunn up notes; curl -d 'buy apples' http://127.0.0.1:8100`,
    answers: { '$ ': 'echo exit' },
    shows: /A shell beside notes[^]*-rw.* \/srv\/notes\/notes\.db/,
    after: 'grep "buy apples" notes.sql; has_note 8100 mended',
  },
  { page: 'docs/guides/isolation.md', begins: 'idunn exec notes', shows: /idunn-notes idunn-notes .*notes\.db/ },
  { page: 'docs/guides/backups.md', begins: 'idunn backup shop', fill: AS_NOTES, after: 'has_note 8100 mended' },
  {
    page: 'docs/guides/backups.md',
    begins: 'tar -tzf',
    fill: AS_NOTES,
    shows: /backup\.json\n(?:.*\n)*state\/notes\.db/,
  },
  {
    page: 'docs/guides/logs.md',
    begins: 'idunn history',
    fill: AS_NOTES,
    shows: /when \(UTC\) +service +who +what[^]*ticket 812/,
  },
  {
    page: 'docs/reference/cli.md',
    begins: 'source <(idunn completion bash)',
    except: { 'source <(idunn completion zsh)': 'zsh', 'idunn completion fish': 'fish' },
  },
  {
    page: 'docs/guides/monitoring.md',
    begins: 'curl --unix-socket',
    fill: { $RUNTIME: '/run/idunn/main' },
    shows: /^idunn_/m,
  },
  {
    page: 'docs/guides/monitoring.md',
    begins: 'install -m 600',
    after: 'grep -E "^whsec_.{44}$" /etc/idunn/pager-secret',
  },
  {
    page: 'docs/guides/server.md',
    begins: 'idunn backup --fleet',
    before: `git clone --quiet --bare ${NOTES} /mnt/notes.git; cp $bindings/notes.toml /mnt`,
  },
  {
    page: 'docs/guides/server.md',
    begins: 'idunn restore --fleet',
    on: 'heir',
    directory: '/mnt',
    before: 'useradd --system idunn-notes; git clone --quiet /mnt/notes.git /srv/src/notes',
    answers: SETUP_ANSWERS,
    after: 'has_note 8100 mended',
  },
  {
    page: 'docs/reference/moves.md',
    begins: 'mkdir /srv/notes',
    on: 'other',
    directory: '/mnt',
    before: `useradd --system idunn-notes; git clone --quiet /mnt/notes.git /srv/src/notes
      install -D --mode 644 /mnt/notes.toml $bindings/notes.toml
      printf 'schema = "idunn.fleet/v1"\\nid = "other"\\n' > /etc/idunn/fleet.toml`,
    after: 'has_note 8100 mended',
  },
  { page: 'docs/guides/disk.md', begins: 'idunn doctor --disk', shows: /^Releases +\d/m },
  { page: 'docs/guides/new-service.md', begins: 'idunn status', shows: /notes .*healthy/ },
  {
    page: 'docs/guides/remote.md',
    begins: 'idunn --host',
    before: `start_sshd${SECOND_USER}`,
    fill: { 'deploy@': 'root@' },
    shows: /notes .*healthy[^]*already; nothing was done[^]*GET \//,
    after: 'export IDUNN_HOST=ada@server.example.org; idunn restart notes; idunn history notes | grep login:ada',
  },
  {
    page: 'docs/guides/remote.md',
    begins: 'ssh-keygen',
    fill: { 'deploy@': 'root@' },
    after: 'idunn access list | grep github',
  },
  {
    page: 'docs/guides/builds.md',
    begins: 'idunn up notes',
    directory: NOTES,
    before: `cd ${NOTES}; { echo; page_block guides/builds.md '[prebuilt]'; } >> $bindings/notes.toml
      mkdir -p dist /srv/downloads/notes; cp notes.py dist; echo 7 > /srv/downloads/VERSION
      tar -czf /srv/downloads/notes/7.tar.gz notes.py -C /srv/downloads VERSION; serve_downloads`,
    fill: { $DIGEST: '$(sha256sum < /srv/downloads/notes/7.tar.gz | cut -c-64)' },
    shows: /notes is live at[^]*notes is live at/,
  },
  {
    page: 'docs/guides/upgrading.md',
    begins: 'sh install.sh',
    directory: '/mnt',
    before: `cp /usr/local/lib/node_modules/idunn/dist/node_modules/node-linux-*/bin/node /usr/local/bin/node-of-idunn`,
    after: 'has_note 8100 mended',
  },
];
