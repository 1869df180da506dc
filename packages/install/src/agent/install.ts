// Installs the agent on the machine that this runs on, as root.
import { connect } from 'node:net';
import { join } from 'node:path';
import { type Answer, answered, type MachineConnection, type RefusalAnswer } from '@idunn/client';
import { NETWORK_VARIABLES, parseJsonOrNull, replaceFile } from '@idunn/kernel';
import { environmentText } from '../setup/unit-text.ts';
import type { InstallEnvironment } from '../system/context.ts';
import { decline } from '../system/decline.ts';
import { runSystemProgram } from '../system/system-program.ts';
import { exists } from '../system/write-once.ts';

export const AGENT_FOLDER = '/opt/idunn-agent';
const DIRECTORY = '/var/lib/idunn-agent';
const ENROLMENT = `${DIRECTORY}/agent/enrolment.json`;
const CONNECT_MS = 5_000;

/** A new agent.toml. It sets `directory`, because the default is in root's home, which services' users cannot reach. */
const NEW_FILE = `# What the fleet may do here. agent.example.toml explains the keys.
schema = "idunn.agent/v1"
directory = "${DIRECTORY}"
`;

/** Runs a command of the installed agent with this command's Node, and answers its JSON document. */
export async function agentCommand<T>(...words: readonly string[]): Promise<Answer<T>> {
  const { code, out, said } = await runSystemProgram([process.execPath, AGENT_FOLDER, '--json', ...words]);
  const output = parseJsonOrNull(out) as (T & { readonly refusal?: RefusalAnswer }) | null;
  if (output?.refusal !== undefined) return { ok: false, refusal: output.refusal };
  if (code === 0 && output !== null) return answered(output);
  const remedy = 'Run idunn machine add USER@SERVER again, which installs the agent anew.';
  return decline('agent-install-failed', `The agent in ${AGENT_FOLDER} failed: ${said.slice(0, 1_000)}`, { remedy });
}

/** Writes an agent.toml that grants nothing, and this login's proxies and certificates. Files that are there stay. */
export async function createAgentFiles(environment: Pick<InstallEnvironment, 'variable'>): Promise<Answer<null>> {
  const network = NETWORK_VARIABLES.map((name) => [name, environment.variable(name)]).filter(([, value]) => value);
  const files = { 'agent.toml': NEW_FILE, 'agent.env': environmentText(Object.fromEntries(network), 'agent') };
  for (const [name, text] of Object.entries(files)) {
    const file = join(AGENT_FOLDER, name);
    const written = (await exists(file)) ? null : await replaceFile(file, text);
    if (written?.kind === 'failed') return decline('files-unusable', written.because);
  }
  return answered(null);
}

export const agentKey = (): Promise<Answer<{ readonly publicKey: string }>> => agentCommand('key');

const portOf = ({ port, protocol }: URL): number => Number(port || (protocol === 'wss:' ? 443 : 80));

/** `null` if the address accepts a connection. */
function whyClosed(url: URL): Promise<string | null> {
  const socket = connect({ host: url.hostname.replace(/^\[|\]$/g, ''), port: portOf(url), timeout: CONNECT_MS });
  return new Promise<string | null>((resolve) => {
    socket.on('connect', () => resolve(null)).on('timeout', () => resolve('no answer'));
    socket.on('error', ({ code, message }: NodeJS.ErrnoException) => resolve(code ?? message));
  }).finally(() => socket.destroy());
}

/** Joins at the first URL where the daemon answers. */
async function joinAtFirst({ name, urls, code, isKnown }: MachineConnection): Promise<Answer<string>> {
  const failures: string[] = [];
  for (const [url, probe] of urls.map((one) => [one, whyClosed(new URL(one))] as const)) {
    let why = await probe;
    if (why === null) {
      const joined = await agentCommand('join', url, '--code', code, ...(isKnown ? ['--again'] : []));
      if (joined.ok) return answered(url);
      if (joined.refusal.code === 'agent-already-joined') {
        const remedy = `Run idunn machine remove in that fleet. If it is gone, delete ${ENROLMENT} on ${name}.`;
        return { ok: false, refusal: { ...joined.refusal, remedy } };
      }
      // After these two refusals, try the next URL: from here, the daemon's private address may lead to another
      // machine.
      if (joined.refusal.code !== 'hub-unreachable' && joined.refusal.code !== 'hub-not-trusted') return joined;
      why = joined.refusal.reason;
    }
    failures.push(`${new URL(url).host} (${why})`);
  }
  const [port] = urls.map((url) => portOf(new URL(url)));
  const remedy =
    `Open TCP port ${port} of the daemon’s server in the provider’s firewall, and in its own: ufw allow ${port}/tcp. ` +
    'Then run this again. For another address or port, run idunn machine add USER@SERVER --address HOST:PORT.';
  return decline('hub-unreachable', `${name} cannot reach the daemon at ${failures.join(', ')}.`, { remedy });
}

/** Joins the fleet, and starts the agent now and at each boot. It replaces an agent that runs. */
export async function joinAndStart(connection: MachineConnection): Promise<Answer<{ readonly url: string }>> {
  const url = await joinAtFirst(connection);
  if (!url.ok) return url;
  const started = await agentCommand<{ readonly attached: boolean }>('install', '--system');
  if (!started.ok) return started;
  if (started.value.attached) return answered({ url: url.value });
  const remedy = `On ${connection.name}, run: ${process.execPath} ${AGENT_FOLDER} doctor`;
  return decline('agent-silent', `The agent of ${connection.name} has started, but is not connected.`, { remedy });
}
