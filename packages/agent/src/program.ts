// The agent's command line: its options, its commands and their output.

import { resolve } from 'node:path';
import { faultsOf, renderFaults } from '@idunn/config';
import { DISMISSED } from '@idunn/host';
import { type Outcome, ok, type Refusal, refusal, refused } from '@idunn/kernel';
import { Command, InvalidArgumentError } from 'commander';
import { allow } from './allow.ts';
import { askAgent, attachesSoon } from './control-socket.ts';
import { examine } from './doctor.ts';
import { type AgentEdges, type AgentHome, nameOf, openHome, readEnrolment } from './home.ts';
import { joinFleet, ownKey } from './hub.ts';
import { runAgent } from './run.ts';

export interface AgentConsole {
  /** The agent's folder, as passed to `node`. This is the folder that users copy. */
  readonly folder: string;
  readonly out: (line: string) => void;
  readonly err: (line: string) => void;
  /** Resolves when the agent is asked to stop. */
  readonly stopped: () => Promise<unknown>;
  readonly exit: (status: number) => void;
}

type CommandOutput = Outcome<{ readonly lines: readonly string[]; readonly json: object; readonly status?: number }>;

const RUN_ON = 'The programs that it started run on, and nothing restarts them.';

function hubUrl(text: string): string {
  if (/^wss?:\/\/[^/]/.test(text) && URL.canParse(text)) return text;
  throw new InvalidArgumentError('It is the ws://… or wss://… address that idunn machine add printed.');
}

export function agentProgram(edges: AgentEdges, { folder, out, err, stopped, exit }: AgentConsole): Command {
  const invocation = `node ${/^[\w./:\\-]+$/.test(folder) ? folder : `"${folder}"`}`;
  const program = new Command(invocation)
    .description('Runs the programs of an Idunn fleet on this machine, as far as agent.toml grants.')
    .version(edges.version)
    .option('--config <file>', 'what this machine grants (default: agent.toml in the agent’s folder)')
    .option('--allow <key=value...>', 'add to targets, powers, places, programs or grants.NAME in that file')
    .option('--json', 'print one JSON document')
    .configureHelp({ showGlobalOptions: true })
    .exitOverride(({ exitCode }) => exit(exitCode === 0 ? 0 : 2));
  const options = () => program.opts<{ readonly config?: string; readonly allow?: string[]; readonly json?: true }>();

  function printRefusal(why: Refusal, status: number): void {
    const faults = faultsOf(why);
    const shown = faults.length > 0 ? `\n${renderFaults(faults)}\n\n` : '';
    if (options().json) out(JSON.stringify({ schema: 'idunn.refusal/v1', refusal: why }));
    else err(`${why.code}: ${why.reason}\n${shown}what to do: ${why.remedy}`);
    exit(status);
  }

  async function runCommand(work: (home: AgentHome) => Promise<CommandOutput>): Promise<void> {
    const defaultFile = resolve(folder, 'agent.toml');
    const { config = defaultFile, allow: words } = options();
    const file = resolve(config);
    const command = file === defaultFile ? invocation : `${invocation} --config "${file}"`;
    const allowed = words === undefined ? ok(null) : await allow(file, words).catch(systemFault);
    const home = allowed.ok ? openHome(file, { ...edges, command }) : allowed;
    const output = home.ok ? await work(home.value).catch(systemFault) : home;

    if (!output.ok)
      return printRefusal(output.refusal, /^agent-re(?:moved|placed)$/.test(output.refusal.code) ? DISMISSED : 3);
    for (const line of options().json ? [JSON.stringify(output.value.json)] : output.value.lines) out(line);
    exit(output.value.status ?? 0);
  }

  const toOutput = (outcome: Outcome<readonly string[]>, ...more: string[]): CommandOutput =>
    outcome.ok
      ? ok({
          lines: [...outcome.value, ...more],
          json: { schema: 'idunn.agent-start/v1', said: [...outcome.value, ...more] },
        })
      : outcome;

  // `--allow` works without a command. The action is added only here, so a call with neither still prints the help.
  program.on('option:allow', () => {
    program.action(() =>
      runCommand(async ({ config }) => toOutput(ok([`Wrote ${config.file}. The agent needs no restart.`]))),
    );
  });
  program
    .command('join')
    .description('join a fleet, with the address and the code that idunn machine add printed')
    .argument('<url>', 'ws://HOST:PORT or wss://HOST:PORT', hubUrl)
    .requiredOption('--code <code>', 'works once')
    .option('--again', 'leave the fleet that this agent has joined before')
    .action((url: string, { code, again = false }: { code: string; again?: boolean }) =>
      runCommand(async (home) => {
        const joined = await joinFleet(home, { url, code, again });
        if (!joined.ok) return joined;
        const { fleet, machine } = joined.value;
        const config = options().config === undefined ? '' : ` --config "${home.config.file}"`;
        const lines = [
          `Joined the fleet ${fleet} as ${machine}.`,
          `Grant targets and programs in ${home.config.file}, and start the agent:`,
          `  ${invocation} install${config}    now, and with the system from now on`,
          `  ${invocation} run${config}        in this terminal`,
        ];
        return ok({ lines, json: { schema: 'idunn.agent-joined/v1', fleet, machine, url } });
      }),
    );
  program
    .command('key', { hidden: true })
    .description('print the public key by which a fleet knows this agent')
    .action(() =>
      runCommand(async (home) => {
        const key = await ownKey(home);
        if (!key.ok) return key;
        const { publicKey } = key.value.record;
        return ok({ lines: [publicKey], json: { publicKey } });
      }),
    );
  program
    .command('run')
    .description('serve the fleet in the foreground; it takes the place of an agent that runs')
    .action(() =>
      runCommand(async (home) => {
        const ended = await runAgent(home, stopped(), options().json ? err : out);
        if (!ended.ok) return ended;
        const end = ended.value;
        if (typeof end === 'object') return refused(end);
        const lines = [
          end === 'stopped' ? `The agent has stopped. ${RUN_ON}` : 'A new agent has taken this one’s place.',
        ];
        return ok({ lines, json: { schema: 'idunn.agent-end/v1', end }, status: end === 'stopped' ? 0 : DISMISSED });
      }),
    );
  program
    .command('install')
    .description('start the agent now, and at each boot (Linux) or logon (Windows)')
    .option('--system', 'on Linux, as root: use a system unit, and not one of the user’s')
    .action(({ system: isSystem = false }: { system?: boolean }) =>
      runCommand(async (home) => {
        const enrolment = await readEnrolment(home);
        if (!enrolment.ok) return enrolment;
        const argv = [process.execPath, folder, 'run', '--config', home.config.file] as const;
        const before = await askAgent(home, 'status');
        const installed = await home.system.install({ name: nameOf(enrolment.value), argv, isSystem });
        const isAttached = installed.ok && (await attachesSoon(home, before));
        const output = toOutput(
          installed,
          isAttached ? 'It is attached.' : `It is not attached yet. Run ${invocation} doctor.`,
        );
        return output.ok ? ok({ ...output.value, json: { ...output.value.json, attached: isAttached } }) : output;
      }),
    );
  program
    .command('uninstall')
    .description('stop the agent and undo install; programs and files stay')
    .action(() =>
      runCommand(async (home) => {
        const enrolment = await readEnrolment(home);
        return enrolment.ok ? toOutput(await home.system.uninstall(nameOf(enrolment.value)), RUN_ON) : enrolment;
      }),
    );
  program
    .command('doctor')
    .description('check this machine, agent.toml and the connection')
    .action(() =>
      runCommand(async (home) => {
        const checks = (await examine(home)).map((check) => ({ ...check, remedy: check.remedy ?? null }));
        const lines = checks.flatMap(({ check, verdict, detail, remedy }) => [
          `${verdict.padEnd(6)}${check.padEnd(10)}${detail}`,
          ...(remedy === null ? [] : [`      what to do: ${remedy}`]),
        ]);
        const status = checks.some(({ verdict }) => verdict === 'bad') ? 1 : 0;
        return ok({ lines, json: { schema: 'idunn.doctor/v1', checks }, status });
      }),
    );
  return program;
}

/** Converts a system call error into a refusal. Any other error is our bug, and is rethrown with its stack trace. */
function systemFault(error: unknown): Outcome<never> {
  if (error instanceof Error && 'syscall' in error) return refused(refusal('files-unusable', error.message));
  throw error;
}
