import type { Chapter } from './step.ts';

const page = 'docs/guides/machines.md';
const BY_HAND = 'docs/guides/manual-agent.md';
const AGENT = '/home/raven/idunn-agent';

const FILES = `
git init --quiet --initial-branch=main /srv/src/files; cd /srv/src/files; mkdir -p app deployment/idunn
page_block guides/manual-agent.md ThreadingHTTPServer > app/serve.py
page_block guides/manual-agent.md idunn.recipe/v1 > $recipe
commit
page_block guides/manual-agent.md 'node = "raven"' |
  sed -E "s|https://git.example.org/files.git|$PWD|; s|[0-9a-f]{40}|$(git rev-parse HEAD)|" > $bindings/files.toml`;

/** A unit that agent.toml replaces refuses the plan until it is off. `doctor` names a misspelt one. */
const REPLACED = `
printf '[Service]\\nExecStart=/bin/true\\n[Install]\\nWantedBy=default.target\\n' |
  tee /etc/systemd/user/old.service
as_raven systemctl --user enable old; sed -i '1a replaces = ["old.service"]' ${AGENT}/agent.toml
{ idunn plan files 2>&1 || true; } | grep 'replaced-still-starts: old.service.* is enabled'
as_raven systemctl --user disable old; sed -i 's/"old.service"/"odl.service"/' ${AGENT}/agent.toml
idunn plan files; as_raven node idunn-agent doctor | grep 'agent.toml replaces odl.service'
sed -i 's/odl.service/old.service/' ${AGENT}/agent.toml; idunn plan files; as_raven node idunn-agent doctor`;

/** A machine with an agent, from its invitation to its removal. */
export const agents: Chapter = [
  {
    page: BY_HAND,
    begins: 'idunn machine agent',
    directory: '/home/raven',
    before: `useradd --create-home raven; ip address add 10.8.0.1/32 dev lo; idunn setup --yes
      page_block guides/manual-agent.md '[machines]' >> /etc/idunn/fleet.toml`,
    fill: { 'machine add raven': 'machine add raven | tee /tmp/invitation' },
    shows: /join ws:\/\/10\.8\.0\.1:7443 --code/,
  },
  {
    page: BY_HAND,
    begins: 'node idunn-agent join',
    before: `page_block guides/manual-agent.md idunn.agent/v1 > ${AGENT}/agent.toml; chown -R raven: ${AGENT}
      loginctl enable-linger raven`,
    fill: { 'node idunn-agent': 'as_raven node idunn-agent', CODE: `$(sed -n 's/.* --code //p' /tmp/invitation)` },
    after: 'eventually "idunn machine list | grep attached"',
  },
  {
    page: BY_HAND,
    begins: 'idunn up files',
    before: FILES,
    fill: { 'up files': 'up files --plain --timeout 60' },
    shows: /admitted: files[^]*raven +\S+ attached .* 1 target/,
    after: REPLACED,
  },
  { page: 'docs/guides/second-machine.md', begins: 'idunn machine list', shows: /raven +\S+ attached/ },
  {
    page,
    begins: 'idunn status files',
    before: `pid_of files > /tmp/pid; as_raven systemctl --user stop idunn-main.raven.service
      eventually "idunn machine list | grep silent"`,
    shows: /files +\? unknown .* on raven\n.* raven has been silent for .* Nothing was stopped or started/,
    after: `as_raven node idunn-agent install; eventually 'status_has "files .* healthy .* pid $(cat /tmp/pid) "'`,
  },
  {
    page: 'docs/guides/move-service.md',
    begins: 'idunn move shop',
    before: 'eventually "idunn machine list | grep attached"',
    fill: { 'shop raven': 'files local' },
    after: `idunn status files | grep 'files .* healthy' | grep -v raven
      as_raven node idunn-agent uninstall; eventually "idunn machine list | grep silent"
      as_raven node idunn-agent install`,
  },
  {
    page,
    begins: 'idunn machine remove raven',
    before: `eventually "idunn machine list | grep attached"; idunn machine remove raven
      eventually "! as_raven systemctl --user is-active idunn-main.raven.service"`,
    answers: { 'Type raven': 'echo raven' },
    shows: /second writer[^]*removed as destroyed/,
  },
];
