import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { stripVTControlCharacters } from 'node:util';
import { type Command, commandsOf } from './blocks.ts';
import type { Machine, Machines } from './machines.ts';
import { blocksFor, isExcepted, type Step } from './step.ts';

const COMMAND_LIMIT_S = 180;
const CTRL_C = '\x03';
const INTERRUPTED = 130;
const PRELUDE = 'source /root/manual/prelude.sh';
/** Each command has a terminal of its own, so `cd` and `export` reach the next one through this file. */
const SHELL_STATE = '/root/manual/shell';

/** Types a block as a reader would, and answers how many commands that were. Rejects with what went wrong. */
export async function follow(step: Step, machines: Machines, home: string): Promise<number> {
  const commands = blocksFor(step).flatMap(commandsOf);
  const machineOf = (command?: Command): Promise<Machine> => machines.get(command?.machine ?? step.on ?? home);
  const first = await machineOf(commands[0]);
  if (step.powerOff !== undefined) await (await machines.get(step.powerOff)).powerOff();
  if (step.powerOn !== undefined) await (await machines.get(step.powerOn)).reboot();
  await first.sh(`rm -f ${SHELL_STATE}; ${PRELUDE}\n${step.before ?? ''}`);
  const typed = commands.filter(({ text }) => !isExcepted(step, text));
  let shown = '';
  for (const command of typed) {
    const text = Object.entries(step.fill ?? {}).reduce((all, [from, to]) => all.split(from).join(to), command.text);
    const { code, screen } = await type(await machineOf(command), text, step);
    shown += `$ ${text}\n${screen}`;
    if (code !== command.code) throw new Error(`it ended with ${code}:\n${shown}`);
  }
  if (process.env['IDUNN_MANUAL'] !== undefined) console.error(shown);
  if (step.shows?.test(shown) === false) throw new Error(`${String(step.shows)} is not in:\n${shown}`);
  if (step.after !== undefined) await first.sh(`${PRELUDE}\n${step.after}`, { directory: step.directory ?? '/root' });
  return typed.length;
}

async function type(machine: Machine, text: string, step: Step): Promise<{ code: number; screen: string }> {
  const lines = [
    `${PRELUDE}; [ ! -e ${SHELL_STATE} ] || source ${SHELL_STATE}; set -o pipefail`,
    text,
    `code=$?; unset TYPED; { export -p; printf 'cd %q\\n' "$PWD"; } > ${SHELL_STATE}; exit $code`,
  ];
  const terminal = ['script', '--quiet', '--return', '--command', 'exec bash --norc -c "$TYPED"', '/dev/null'];
  const [program, ...words] = machine.words(['timeout', String(COMMAND_LIMIT_S), ...terminal], {
    directory: step.directory ?? '/root',
    environment: { TYPED: lines.join('\n'), TERM: 'dumb' },
  });
  const child = spawn(program, words, { stdio: ['pipe', 'pipe', 'inherit'] });
  child.stdin.on('error', () => undefined);
  const questions = new Map(Object.entries(step.answers ?? {}));
  const follows = /^idunn (?:open|.* -f|.* --watch)$/.test(text);
  let screen = '';
  child.stdout.setEncoding('utf8').on('data', (more: string) => {
    if (follows && screen === '') child.stdin.write(CTRL_C);
    screen += more;
    for (const [question, answer] of questions) {
      if (!screen.includes(question)) continue;
      questions.delete(question);
      machine.sh(`${PRELUDE}\n${answer}`).then(
        (said) => child.stdin.write(`${said.trim()}\r`),
        (error: unknown) => {
          screen += String(error);
          child.stdin.write(CTRL_C);
        },
      );
    }
  });
  const [code] = (await once(child, 'close')) as [number | null];
  return {
    code: follows && code === INTERRUPTED ? 0 : (code ?? 255),
    screen: stripVTControlCharacters(screen).replaceAll('\r', ''),
  };
}
