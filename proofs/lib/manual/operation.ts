import type { Chapter } from './step.ts';

const PID = '$(pid_of ghostlight)';
/** The guides' examples show the project `shop`. Here a service with a recipe takes the same commands. */
const AS_GHOSTLIGHT = { shop: 'ghostlight' };
const AS_WEB = { shop: 'web' };

/** What an operator does to one service. The tutorial's program plays ghostlight. */
export const operation: Chapter = [
  {
    page: 'docs/guides/isolation.md',
    begins: 'useradd',
    after: 'id ghostlight-2 | grep "gid=.*(ghostlight)" && id idunn-steps && id idunn-reader',
  },
  {
    page: 'docs/guides/operating.md',
    begins: 'idunn freeze engage',
    fill: AS_GHOSTLIGHT,
    before: 'idunn setup --yes; described ghostlight 8080; idunn up',
    shows: /release day/,
  },
  { page: 'docs/guides/embedding.md', begins: 'idunn status', shows: /epoch \d+, held by \w+/ },
  {
    page: 'docs/guides/operating.md',
    begins: 'idunn history',
    fill: AS_GHOSTLIGHT,
    shows: /freeze\.engaged.*reason=release day[^]*freeze\.cleared/,
  },
  {
    page: 'docs/guides/operating.md',
    begins: 'kill -9',
    fill: { PID, ...AS_GHOSTLIGHT },
    after: 'eventually "idunn history ghostlight --full | grep outcome=restored"',
    shows: /outcome=admitted/,
  },
  {
    page: 'docs/guides/operating.md',
    begins: 'idunn restart',
    fill: AS_GHOSTLIGHT,
    before: 'eventually "status_has \'^ghostlight .*healthy\'"',
    shows: /ghostlight/,
  },
  {
    page: 'docs/guides/monitoring.md',
    begins: 'idunn incidents',
    fill: AS_GHOSTLIGHT,
    before: `idunn hold engage ghostlight --reason drill; kill -9 ${PID}
      eventually '[[ $(idunn incidents) == *continuity-held* ]]'`,
    shows: /ghostlight .*on hold +since .*\n.*\n +what to do: [^]*--all\n[^]*on hold/,
    after: 'idunn hold clear ghostlight',
  },
  {
    page: 'docs/guides/installing.md',
    begins: 'npx idunn up',
    before: 'cd /srv/src/ghostlight; echo 2 > VERSION; commit',
    fill: { 'npx ': '' },
    shows: /ghostlight is live at/,
  },
  {
    page: 'docs/guides/sources.md',
    begins: 'idunn key authorizer',
    before: 'cd /srv/src/ghostlight; echo 3 > VERSION; commit',
    shows: /authorizers/,
  },
  {
    page: 'docs/guides/sources.md',
    begins: 'idunn authorize',
    before: `key=$(idunn key show ~/.config/idunn/authorizer | grep -oE '[A-Za-z0-9+/]{43}=' | head -1)
      under ghostlight source "authorizers = [\\"$key\\"]"
      under ghostlight source 'selection = "signed-authorization"'`,
    fill: { '4b825dc6…': '$(git -C /srv/src/ghostlight rev-parse HEAD)' },
    shows: /ghostlight is live at/,
  },
  {
    page: 'docs/guides/operating.md',
    begins: 'idunn down',
    fill: AS_GHOSTLIGHT,
    shows: /ghostlight is down after[^]*moving racks[^]*revoked[^]*→ nobody/,
  },
  {
    page: 'docs/guides/operating.md',
    begins: 'idunn remove',
    fill: AS_GHOSTLIGHT,
    answers: { 'to go on: ': 'echo ghostlight', 'state first?': 'echo n' },
    shows: /It leaves:\n +\/srv\/ghostlight +the state/,
    after: 'test -e /srv/ghostlight/notes.db',
  },
  {
    page: 'docs/guides/embedding.md',
    begins: 'mkdir -p vendor',
    fill: { IDUNN: '/root/manual/idunn' },
    after: 'test -e vendor/workload/index.js',
  },
];

const WORKER = 'import signal\nprint("working")\nsignal.pause()';

/** A service with a secret, a worker, a job and a migration. */
export const shop: Chapter = [
  {
    page: 'docs/guides/secrets.md',
    begins: 'idunn secret set',
    before: `idunn setup --yes; repository shop
      printf 'web: python3 shop.py\\nworker: python3 worker.py\\n' > Procfile
      echo '${WORKER}' > worker.py; echo 'print("ERROR: nothing to clear")' > manage.py; commit
      idunn init --port 8100; requires DATABASE_URL; page_block guides/jobs.md clearsessions >> $recipe; commit
      under shop environment 'DATABASE_URL = { secret = "DATABASE_URL" }'`,
    answers: { DATABASE_URL: 'echo hunter2hunter2' },
    shows: /^(?![^]*hunter2)[^]*shop is live at/,
  },
  {
    page: 'docs/guides/jobs.md',
    begins: 'idunn job list',
    shows: /nightly is recorded as[^]*nightly succeeded after[^]*nothing to clear/,
  },
  {
    page: 'docs/guides/logs.md',
    begins: 'idunn logs shop --previous',
    before: 'idunn restart shop',
    shows: /ERROR: nothing[^]*working/,
  },
  {
    page: 'docs/guides/secrets.md',
    begins: 'idunn env set shop LOG_LEVEL',
    answers: { 'Value of API_KEY (hidden)': 'echo quince-jam-42' },
    shows: /^(?![^]*quince)[^]*GREETING +Good morning[^]*LOG_LEVEL of shop: removed/,
  },
  {
    page: 'docs/guides/secrets.md',
    begins: 'idunn env set --shared',
    before: 'without_state blog 8101; idunn up blog',
    answers: { 'Value of SMTP_PASSWORD': 'echo quince-jam-43' },
    shows: /^(?![^]*quince)[^]*shop is live at[^]*blog is live at[^]*SMTP_PASSWORD.*blog/,
  },
  {
    page: 'docs/guides/routes.md',
    begins: 'idunn maintenance',
    shows: /is in maintenance[^]*Maintenance of shop is off/,
  },
  {
    page: 'docs/guides/migrations.md',
    begins: 'idunn down',
    before: `cd /srv/src/shop; curl -fsS -d before http://127.0.0.1:8100; idunn backup shop --to /root/shop.tar.gz
      printf '[state]\\nschema = "shop/2"\\n[[migration]]\\nfrom = ["shop/1"]\\n' >> $recipe; commit
      idunn up shop; curl -fsS -d after http://127.0.0.1:8100`,
    fill: { FILE: '/root/shop.tar.gz', COMMIT: '$(git -C /srv/src/shop rev-parse HEAD~)' },
    after: `has_note 8100 '["before"]'`,
  },
  {
    page: 'docs/guides/sources.md',
    begins: 'idunn up shop --from',
    directory: '/srv/src/shop',
    before: `cd /srv/src/shop; git tag v1.4.0; echo 2 > VERSION; commit
      sed -i -e 's/^origin = .*/push = true/' -e '/^ref = /d' $bindings/shop.toml`,
    shows: /shop is live at[^]*shop is live at/,
  },
];

/** Services without state. */
export const several: Chapter = [
  {
    page: 'docs/guides/rollback.md',
    begins: 'idunn release list shop',
    before: `idunn setup --yes; without_state web 8080; idunn up web
      cd /srv/src/web; echo 2 > VERSION; commit; idunn up web`,
    fill: { ...AS_WEB, fcf9c01: '$(git -C /srv/src/web rev-parse --short=7 HEAD)' },
    shows: /BUILD +COMMIT +RELEASE +DEPLOYED +BY +ROLE[^]*previous/,
  },
  {
    page: 'docs/guides/rollback.md',
    begins: 'idunn release show',
    before: `idunn release list web | awk 'NR == 2 { print $1 }' > /tmp/build`,
    fill: { '9f02c4': '$(cat /tmp/build)' },
    shows: /goes on serving web[^]*is revoked\. It has no route[^]*is (?:admitted|allowed)/,
    after: 'idunn up web',
  },
  {
    page: 'docs/reference/rollouts.md',
    begins: 'idunn plan web',
    before: `mkdir /etc/idunn/policies; page_block reference/rollouts.md idunn.policy/v1 > /etc/idunn/policies/web.toml
      top web 'policy = "web"'; cd /srv/src/web; echo 3 > VERSION; commit`,
    shows: /5 % for 10 min[^]*stage 1 of 3: 5 % of clients/,
  },
  {
    page: 'docs/guides/rollouts.md',
    begins: 'idunn rollout status',
    fill: AS_WEB,
    after: `eventually 'idunn rollout status web | grep "promoted after"'; sed -i '/^policy = /d' $bindings/web.toml`,
  },
  {
    page: 'docs/guides/rollouts.md',
    begins: 'idunn up shop --split 20',
    fill: AS_WEB,
    before: 'cd /srv/src/web; echo split > VERSION; commit',
    shows: /web is split: 20 % of clients/,
    after: `eventually 'idunn rollout status web | grep "promoted after a split"'`,
  },
  {
    page: 'docs/guides/replicas.md',
    begins: 'idunn scale web',
    before: `printf '[endpoint]\\nfrom_port = 21_000\\nto_port = 21_009\\n' >> $bindings/web.toml; idunn up web`,
    after: 'test "$(idunn status web | grep --count "admitted [1-5] .*active")" = 5',
  },
  {
    page: 'docs/guides/dependencies.md',
    begins: 'idunn up profile:shop',
    before: `without_state api 8081; without_state store 8082
      page_block guides/dependencies.md '[profiles]' >> /etc/idunn/fleet.toml`,
    shows: /is scheduled for .* 02:00:00 Europe\/Oslo = /,
  },
  {
    page: 'docs/guides/monorepo.md',
    begins: 'idunn edit api',
    answers: { '[y/N]': 'echo y' },
    after: `grep '^watch_paths = .*"apps/api"' $bindings/api.toml`,
  },
];

/** Other servers in front, a certificate, and a site. */
export const names: Chapter = [
  {
    page: 'docs/guides/static.md',
    begins: 'idunn init',
    directory: '/srv/site/source',
    before:
      'git init --quiet --initial-branch=main /srv/site/source; cd /srv/site/source; echo one > index.html; commit',
    after: 'has_note 8080 one',
  },
  {
    page: 'docs/guides/static.md',
    begins: 'idunn up shop',
    directory: '/srv/site/source',
    before: `cd /srv/site/source; printf '\\n[prebuilt]\\nupload = true\\n' >> ../fleet/bindings/shop.toml
      mkdir dist; echo two > dist/index.html; echo 'fleet = "../fleet"' > .idunn.toml`,
    after: 'has_note 8080 two',
  },
  {
    page: 'docs/guides/certificates.md',
    begins: 'idunn certificate list',
    before: `idunn setup --yes; cat /root/manual/acme.toml >> /etc/idunn/fleet.toml
      repository shop; idunn init --domain shop.example.org; commit; idunn up`,
    shows: /Ordering a certificate for[^]*shop\.example\.org has a certificate until/,
    after: 'curl -ksSv https://shop.example.org 2>&1 | grep "issuer:.*Pebble"',
  },
  { page: 'docs/guides/proxies.md', begins: 'mkdir -p /etc/haproxy', after: 'test -S /run/haproxy-master.sock' },
  {
    page: 'docs/guides/proxies.md',
    begins: 'sudo apt-get install nginx',
    before: `echo 'APT::Get::Upgrade "false";' > /etc/apt/apt.conf.d/manual`,
  },
  { page: 'docs/guides/proxies.md', begins: 'sudo apt-get install libnginx', after: 'nginx -T | grep "^stream {"' },
];
