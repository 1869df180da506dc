import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import type { Server, ServerOptions } from './server.ts';
import { until } from './until.ts';

const INSTALLED = join(import.meta.dirname, '../../../node_modules/.cache/nomad/bin');
const PLACES = [INSTALLED, ...(process.env['PATH']?.split(delimiter) ?? [])];
const NOMAD = PLACES.map((place) => join(place, 'nomad')).find((file) => existsSync(file)) ?? '';
const HOME = '/etc/nomad';

/** The reason to skip, or `false`. */
export const NO_NOMAD = NOMAD === '' && 'nomad is not on PATH, and micromamba brought none';

/** A server for `startNomad`. Its loopback is its own, so the usual ports are free. */
export const NOMAD_SERVER: ServerOptions = { network: 'own', volumes: { '/usr/local/bin/nomad': NOMAD } };

export const NOMAD_SETTINGS = {
  address: 'https://127.0.0.1:4646',
  namespace: 'idunn',
  token_file: `${HOME}/idunn.token`,
  ca_file: `${HOME}/nomad-agent-ca.pem`,
  cert_file: `${HOME}/global-cli-nomad.pem`,
  key_file: `${HOME}/global-cli-nomad-key.pem`,
  server_name: 'server.global.nomad',
} as const;

export const NOMAD_TABLE = ['[nomad]', ...Object.entries(NOMAD_SETTINGS).map(([k, v]) => `${k} = "${v}"`)].join('\n');

const EITHER = `bind_addr = "127.0.0.1"
disable_update_check = true
advertise { http = "127.0.0.1" rpc = "127.0.0.1" serf = "127.0.0.1" }
consul { auto_advertise = false server_auto_join = false client_auto_join = false }
acl { enabled = true }
tls {
  http = true
  verify_https_client = true
  ca_file = "${NOMAD_SETTINGS.ca_file}"
  cert_file = "${HOME}/global-server-nomad.pem"
  key_file = "${HOME}/global-server-nomad-key.pem"
}`;

/** Without the denylist a client asks the metadata addresses of the clouds. */
const AGENTS = {
  server: 'ports { http = 4645 }\nserver { enabled = true bootstrap_expect = 1 }',
  client: `client {
  enabled = true
  servers = ["127.0.0.1:4647"]
  network_interface = "lo"
  cpu_total_compute = 2000
  options = {
    "fingerprint.denylist" = "env_aws,env_gce,env_azure,env_digitalocean,consul,vault,cni"
    "driver.allowlist" = "raw_exec"
  }
}
plugin "raw_exec" { config { enabled = true } }`,
};

/** As in docs/guides/nomad.md. */
const POLICY = `namespace "idunn" { capabilities = ["list-jobs", "read-job", "submit-job"] }
node { policy = "read" }
agent { policy = "read" }
`;

/** `KillMode` as in Nomad's own unit: tasks outlive the agent. */
const UNIT = `[Service]
ExecStart=/usr/local/bin/nomad agent -config ${HOME}/%i.hcl -data-dir /var/lib/nomad/%i
KillMode=process
KillSignal=SIGINT
[Install]
WantedBy=multi-user.target
`;

const TOKEN = '6f1c3b52-8d0e-4a7f-9b21-5c4d3e2f1a00';
const OPERATOR = {
  NOMAD_ADDR: 'https://127.0.0.1:4645',
  NOMAD_CACERT: NOMAD_SETTINGS.ca_file,
  NOMAD_CLIENT_CERT: NOMAD_SETTINGS.cert_file,
  NOMAD_CLIENT_KEY: NOMAD_SETTINGS.key_file,
  NOMAD_NAMESPACE: NOMAD_SETTINGS.namespace,
  NOMAD_TOKEN: TOKEN,
};

/** Runs shell lines as Nomad's operator, who may do everything. */
export const asOperator = (server: Server, lines: string): Promise<string> =>
  server.sh(lines, { directory: HOME, environment: OPERATOR });

/** `nomad@server` and `nomad@client`, with mutual TLS, ACLs and a namespace for Idunn. Resolves with a ready node. */
export async function startNomad(server: Server): Promise<void> {
  await mkdir(server.path(HOME));
  for (const [name, text] of Object.entries(AGENTS)) {
    await writeFile(server.path(`${HOME}/${name}.hcl`), `${EITHER}\n${text}\n`);
  }
  await writeFile(server.path(`${HOME}/policy.hcl`), POLICY);
  await writeFile(server.path('/etc/systemd/system/nomad@.service'), UNIT);
  const certificates = 'nomad tls ca create; nomad tls cert create -server; nomad tls cert create -cli';
  await asOperator(server, `${certificates}; systemctl enable --now nomad@server`);
  // A client that comes before the server's keys tries again only after 15 s.
  await succeeds(server, `${api('../.well-known/jwks.json')} | grep kid`);
  await asOperator(
    server,
    `systemctl enable --now nomad@client; echo ${TOKEN} | nomad acl bootstrap -
    nomad namespace apply idunn; nomad acl policy apply idunn policy.hcl
    umask 077; nomad acl token create -policy idunn -t '{{.SecretID}}' > idunn.token`,
  );
  await whenNodeReady(server);
}

export const whenNodeReady = (server: Server): Promise<void> =>
  succeeds(server, `${api('nodes')} | grep '"Status":"ready"'`);

/** Shell words that read a path of the API. They start far sooner than the command `nomad`. */
export const api = (path: string): string =>
  `curl -sf --cacert $NOMAD_CACERT --cert $NOMAD_CLIENT_CERT --key $NOMAD_CLIENT_KEY ` +
  `-H "X-Nomad-Token: $NOMAD_TOKEN" "$NOMAD_ADDR/v1/${path}?namespace=idunn"`;

async function succeeds(server: Server, line: string): Promise<void> {
  const waiting = `${line} || { sleep 0.2; false; }`;
  await until(
    () => asOperator(server, waiting).then(() => null, String),
    (failure) => failure === null,
  );
}
