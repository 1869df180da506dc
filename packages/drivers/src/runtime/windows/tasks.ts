// Uses Windows' Task Scheduler to install the agent's logon task, and to check that replaced tasks are switched off.
import { tmpdir } from 'node:os';
import { join, win32 } from 'node:path';
import { type Evidence, type Outcome, ok, refusal, refused, seen, unknown } from '@idunn/kernel';
import { runToEnd } from '@idunn/kernel/programs';
import { placePrivate, unlinkIfThere } from '@idunn/system/files';
import { commandLine } from './command-line.ts';

const ANSWER_MS = 30_000;
const RESTART_MS = 2_000;
const PARENT_LOOK_MS = 100;
/**
 * `ERROR_FILE_NOT_FOUND` and `ERROR_PATH_NOT_FOUND` as `/HRESULT` reports them. The codes are compared because Windows
 * translates the messages.
 */
const NOT_FOUND = [0x8007_0002, 0x8007_0003];
/** `SCHED_S_TASK_RUNNING`, the last result of a running task. Unlike the status text, Windows does not translate it. */
const RUNNING = '"267009"';

interface TaskAnswer {
  readonly code: number | null;
  readonly text: string;
}

/** Runs schtasks.exe with these arguments. */
export type Scheduler = (...words: readonly string[]) => Promise<TaskAnswer>;

export const schedulerIn =
  (systemRoot: string): Scheduler =>
  async (...words) => {
    const program = join(systemRoot, 'System32', 'schtasks.exe');
    const { error, code, stdout, stderr } = await runToEnd(program, words, { limitMs: ANSWER_MS, windowsHide: true });
    return { code: code === null ? null : code >>> 0, text: error === null ? stdout : stderr.trim() || error.message };
  };

/** Whether a task may start by itself. */
export async function taskState(
  schtasks: Scheduler,
  name: string,
): Promise<Evidence<'enabled' | 'disabled' | 'missing'>> {
  const { code, text } = await schtasks('/Query', '/TN', name, '/XML', '/HRESULT');
  if (code !== null && NOT_FOUND.includes(code)) return seen('missing');
  if (code !== 0) return unknown(text);
  if (!text.includes('</Task>')) return unknown('schtasks did not describe it');
  // Look only inside `Settings`, because triggers have an `Enabled` of their own.
  return seen(/<Settings>[^]*<Enabled>false<\/Enabled>[^]*<\/Settings>/.test(text) ? 'disabled' : 'enabled');
}

/** Whether a disabled task still runs. Disabling a task does not end a running instance. */
async function stateOfDisabled(schtasks: Scheduler, name: string): Promise<Evidence<'running' | 'disabled'>> {
  const { code, text } = await schtasks('/Query', '/TN', name, '/V', '/FO', 'CSV', '/NH');
  return code === 0 ? seen(text.includes(RUNNING) ? 'running' : 'disabled') : unknown(text);
}

export async function checkTasksOff(
  schtasks: Scheduler,
  names: readonly string[],
): Promise<Outcome<{ missing: string[] }>> {
  const missing: string[] = [];
  for (const name of names) {
    const defined = await taskState(schtasks, name);
    const state =
      defined.kind === 'seen' && defined.value === 'disabled' ? await stateOfDisabled(schtasks, name) : defined;
    const status = state.kind === 'seen' ? state.value : null;
    if (status === 'missing') missing.push(name);
    if (status === 'missing' || status === 'disabled') continue;
    const how = state.kind === 'unknown' ? `cannot be read: ${state.because}` : `is ${status}`;
    const remedy = `On that machine, run schtasks /Change /TN "${name}" /DISABLE, and schtasks /End /TN "${name}".`;
    return refused(refusal('replaced-still-starts', `The scheduled task ${name} ${how}.`, { remedy }));
  }
  return ok({ missing });
}

export interface LogonTask {
  readonly name: string;
  /** The user's SID. A name is not used, because `USERDOMAIN` names no account in an ssh session. */
  readonly user: string;
  readonly systemRoot: string;
  readonly argv: readonly string[];
}

const escaped = (text: string): string => text.replace(/[&<>]/g, (mark) => `&#${mark.charCodeAt(0)};`);

/**
 * The Task Scheduler never restarts a task, so this loop restarts the agent until it exits with one of `lastExits`.
 * `schtasks /End` kills only the loop's parent; the loop notices, and stops the agent and itself.
 */
export const keptRunning = ([node = '', ...words]: readonly string[], lastExits: readonly number[]): string[] => [
  node,
  '-e',
  `const parent = process.ppid; let agent;
  const ended = (status) => [${lastExits.join()}].includes(status) ? process.exit() : setTimeout(start, ${RESTART_MS});
  const start = () => (agent = child_process.spawn(process.execPath, process.argv.slice(1), { stdio: 'ignore' })
    .on('error', () => {}).on('close', ended));
  setInterval(() => { try { process.kill(parent, 0) } catch { agent.kill(); process.exit() } }, ${PARENT_LOOK_MS});
  start()`.replace(/\s+/g, ' '),
  ...words,
];

/**
 * A task that runs in the user's session, without a window or time limit, at normal priority (which programs inherit).
 */
export function taskDefinition({ user, systemRoot, argv }: LogonTask): string {
  const account = `<UserId>${escaped(user)}</UserId>`;
  return `<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <Triggers><LogonTrigger>${account}</LogonTrigger></Triggers>
  <Principals><Principal id="Author">${account}<LogonType>InteractiveToken</LogonType></Principal></Principals>
  <Settings>
    <MultipleInstancesPolicy>IgnoreNew</MultipleInstancesPolicy>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
    <Priority>4</Priority>
  </Settings>
  <Actions Context="Author"><Exec>
    <Command>${escaped(win32.join(systemRoot, 'System32', 'conhost.exe'))}</Command>
    <Arguments>${escaped(commandLine(['--headless', ...argv]))}</Arguments>
  </Exec></Actions>
</Task>
`;
}

/** Registers the task, replacing any earlier one, and starts it. */
export async function installTask(schtasks: Scheduler, task: LogonTask): Promise<Outcome<'installed'>> {
  const file = join(tmpdir(), `${task.name}.xml`);
  await placePrivate(file, Buffer.from(`\ufeff${taskDefinition(task)}`, 'utf16le'));
  await schtasks('/End', '/TN', task.name);
  const created = await schtasks('/Create', '/F', '/TN', task.name, '/XML', file);
  await unlinkIfThere(file);
  const { code, text } = created.code === 0 ? await schtasks('/Run', '/TN', task.name) : created;
  if (code !== 0) return failed(task.name, text);
  const state = await taskState(schtasks, task.name);
  if (state.kind === 'seen' && state.value === 'enabled') return ok('installed');
  return failed(task.name, state.kind === 'unknown' ? state.because : 'it is not enabled afterwards');
}

export async function removeTask(schtasks: Scheduler, name: string): Promise<Outcome<'removed'>> {
  await schtasks('/End', '/TN', name);
  const { code, text } = await schtasks('/Delete', '/F', '/TN', name, '/HRESULT');
  return code !== null && [0, ...NOT_FOUND].includes(code) ? ok('removed') : failed(name, text);
}

const failed = (name: string, text: string): Outcome<never> =>
  refused(refusal('agent-install-failed', `The task ${name} could not be changed: ${text}`));
