// The commands that run on the agent's machine. A laptop starts them through the bridge.
import type { Answer, MachineConnection } from '@idunn/client';
import { AGENT_FOLDER, agentKey, allowOnMachine, createAgentFiles, joinAndStart } from '@idunn/install/agent';
import { decline, exists } from '@idunn/install/system';
import { type CommonOptions, refuse } from '../context.ts';
import { writeAgentFolder } from '../edge/agent-folder.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { plain } from '../keys/authorize.ts';
import { printJson, printLines } from '../render/print.ts';

const needsRoot = (): Answer<never> =>
  decline('host-sudo-refused', 'the agent needs root', { remedy: 'Log in as root, or as a user who may use sudo.' });

async function install(environment: Environment, connection: string | undefined): Promise<Answer<object>> {
  // The users of services must be able to read the agent's programs.
  process.umask(0o022);
  if (connection !== undefined) return joinAndStart(JSON.parse(connection) as MachineConnection);
  const written = await writeAgentFolder(AGENT_FOLDER);
  if (!written.ok) return { ok: false, refusal: plain(written.refusal) };
  const created = await createAgentFiles(environment);
  return created.ok ? agentKey() : created;
}

/**
 * `idunn machine install` runs twice. Without `connection`, it writes the agent and prints the agent's key. With
 * `connection`, which is the daemon's answer to that key, it joins the fleet.
 */
export async function machineInstall(environment: Environment, connection: string | undefined): Promise<number> {
  const done = environment.root ? await install(environment, connection) : needsRoot();
  if (!done.ok) return refuse(environment, true, done.refusal);
  printJson(environment, done.value);
  return EXIT.done;
}

async function allow(environment: Environment, words: readonly string[], key?: string): Promise<Answer<unknown>> {
  const localKey = (await exists(AGENT_FOLDER)) ? await agentKey() : null;
  if (localKey?.ok === false) return localKey;
  // Compare the agent's key, because the address may have passed to another server since the machine was added.
  if (localKey === null || (key !== undefined && key !== localKey.value.publicKey)) {
    const remedy = 'Run idunn machine add USER@SERVER with the machine’s present address.';
    return decline('agent-not-joined', `This server does not have the machine’s agent in ${AGENT_FOLDER}.`, { remedy });
  }
  return allowOnMachine(words, (line) => printLines(environment.err, [line]));
}

/** `idunn machine allow KEY=VALUE…`. */
export async function machineAllow(
  environment: Environment,
  words: readonly string[],
  { json = false, agentKey: key }: CommonOptions & { readonly agentKey?: string },
): Promise<number> {
  const done = environment.root ? await allow(environment, words, key) : needsRoot();
  if (!done.ok) return refuse(environment, json, done.refusal);
  if (json) printJson(environment, { schema: 'idunn.machine-allowed/v1', allowed: words });
  else printLines(environment.out, ['This machine now allows that. Repeat the command that asked for it.']);
  return EXIT.done;
}
