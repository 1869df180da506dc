// A directory on an SFTP server, reached with OpenSSH's own client, as restic does.
import { mkdtemp, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { Readable } from 'node:stream';
import { type Outcome, ok, refusal, refused, seen, systemClock, unknown } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { runToEnd } from '@idunn/kernel/programs';
import { type OffsitePlace, type PlacedFile, type PlaceSettings, REPOSITORIES } from './port.ts';
import { filesIn, parseSftpUrl, type SftpAddress } from './sftp-text.ts';

const LIMITS = { limitMs: 300_000, limitBytes: 64 * 1_048_576 };
/** restic files each pack under the first byte of its name. */
const PACK_FOLDERS = Array.from({ length: 256 }, (_, byte) => `data/${byte.toString(16).padStart(2, '0')}`);
const REPOSITORY_FOLDERS = [...PACK_FOLDERS, 'index', 'snapshots'];
/** Where OpenSSH's client is looked for. */
const SSH_PATH = '/usr/local/bin:/usr/bin:/bin';
/** The server's name in the session's ssh configuration. */
const ALIAS = 'offsite';

const quoted = (path: string): string => `"${path.replaceAll(/["\\]/g, '\\$&')}"`;

/** The commands that make a directory and those above it. A leading dash ignores that one exists. */
const making = (path: string): string[] =>
  path === '.' || path === dirname(path) ? [] : [...making(dirname(path)), `-mkdir ${quoted(path)}`];

export async function openSftp({ url, credentials, knownHosts }: PlaceSettings): Promise<Outcome<OffsitePlace>> {
  const address = parseSftpUrl(url);
  if (!address.ok) return address;
  const key = await privateKeyIn(credentials);
  if (!key.ok) return key;
  const { path, host } = address.value;
  const session = await mkdtemp(join(tmpdir(), 'idunn-sftp-'));
  const [config, keyFile, transferred] = [join(session, 'config'), join(session, 'key'), join(session, 'file')];
  const hostsFile = knownHosts ?? join(session, 'known_hosts');
  await writeFile(keyFile, key.value, { mode: 0o600 });
  await writeFile(config, configOf(address.value, keyFile, hostsFile));
  const closed = new AbortController();

  async function run(commands: readonly string[]): Promise<Outcome<string>> {
    const result = await runToEnd('sftp', ['-F', config, '-b', '-', ALIAS], {
      ...LIMITS,
      input: `${commands.join('\n')}\n`,
      env: { PATH: SSH_PATH, TZ: 'UTC', LC_ALL: 'C.UTF-8' },
      signal: closed.signal,
    });
    if (result.error === null) return ok(result.stdout);
    return whyFailed(host, result.error.code === 'ENOENT' ? null : result.stderr || result.error.message, hostsFile);
  }
  const inPlace = (...commands: readonly string[]): Promise<Outcome<string>> =>
    run([`cd ${quoted(path)}`, `cd ${REPOSITORIES}`, 'cd ..', ...commands]);

  async function list(paths: readonly string[]): Promise<Outcome<readonly PlacedFile[]>> {
    const listed = await inPlace(...paths.map((one) => `-ls -ln ${one}`));
    return listed.ok ? ok(filesIn(listed.value, systemClock().wallMs())) : listed;
  }

  return ok({
    create: () => run([...making(join(path, REPOSITORIES)), `cd ${quoted(join(path, REPOSITORIES))}`]),
    find: (pattern) => list([pattern]),
    // With a pattern, `sftp` would ask for each file by itself.
    repositoryFiles: (repository) => list(REPOSITORY_FOLDERS.map((folder) => `${repository}/${folder}/`)),
    async upload(name, content) {
      const draft = join(dirname(name), `.${basename(name)}`);
      await writeFile(transferred, content);
      return inPlace(...making(dirname(name)), `put ${quoted(transferred)} ${draft}`, `rename ${draft} ${name}`);
    },
    async download(name) {
      const fetched = await inPlace(`get ${name} ${quoted(transferred)}`);
      return fetched.ok ? seen(Readable.from([await readFile(transferred)])) : unknown(fetched.refusal.reason);
    },
    remove: (names) => inPlace(...names.map((name) => `rm ${name}`)),
    locksFiles: async () => false,
    // restic reads an option as a line of CSV, and then splits it as a shell would.
    locate: async (repository) =>
      ok({
        repository: `sftp:${ALIAS}:${join(path, repository)}`,
        args: [`--option="sftp.args=-F '${config}'"`],
        env: { PATH: SSH_PATH },
      }),
    close() {
      closed.abort();
      void removeTree(session).catch(() => {});
    },
  });
}

/** Uses none of the machine's own ssh settings, so that a restore on another machine behaves the same. */
const configOf = ({ user, host, port }: SftpAddress, keyFile: string, hostsFile: string): string => `HostName ${host}
Port ${port}
User ${user}
IdentityFile ${quoted(keyFile)}
IdentitiesOnly yes
IdentityAgent none
BatchMode yes
UserKnownHostsFile ${quoted(hostsFile)}
StrictHostKeyChecking accept-new
LogLevel ERROR
ConnectTimeout 15
ServerAliveInterval 15
ServerAliveCountMax 4
`;

/** Returns the key as ssh reads it, which excludes carriage returns and needs a last line break. */
async function privateKeyIn(credentials: PlaceSettings['credentials']): Promise<Outcome<string>> {
  const given = typeof credentials === 'object' ? credentials : null;
  const file = given !== null && 'file' in given ? given.file : null;
  const typed = given !== null && 'text' in given ? given.text : '';
  const text = file === null ? typed : await readFile(file, 'utf8').catch(() => '');
  if (text.includes('PRIVATE KEY-----')) return ok(`${text.replaceAll('\r', '').trim()}\n`);
  const reason = `${file ?? 'The input'} is no readable private ssh key.`;
  const remedy = 'Give --credentials-file a private key without a passphrase, which the SFTP server accepts.';
  return refused(refusal('bucket-credentials-unusable', reason, { remedy }));
}

/** `output` is `null` if the program is missing. */
function whyFailed(host: string, output: string | null, hostsFile: string): Outcome<never> {
  if (output === null) {
    const remedy = 'Install OpenSSH’s client, as with apt install openssh-client.';
    return refused(refusal('offsite-failed', 'This machine has no program sftp.', { remedy }));
  }
  if (output.includes('Host key verification failed')) {
    const remedy = `If that server was set up anew, delete ${hostsFile}.`;
    return refused(refusal('bucket-unreachable', `${host} shows another host key than before.`, { remedy }));
  }
  if (output.includes('Permission denied (')) {
    const remedy = 'Add its public key to that user’s authorized_keys. The private key must have no passphrase.';
    return refused(refusal('bucket-key-refused', `${host} does not accept the ssh key.`, { remedy }));
  }
  const lastLines = output.trim().split(/\r?\n/).slice(-2).join('; ');
  const remedy = 'Check the server, and the directory in the URL. An absolute directory begins with two slashes.';
  return refused(refusal('bucket-unreachable', `SFTP to ${host} failed: ${lastLines}.`, { remedy }));
}
