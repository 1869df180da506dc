import { realpath } from 'node:fs/promises';
import { join, sep } from 'node:path';
import type { Readable } from 'node:stream';
import type { RunnerGrant } from '@idunn/config';
import { type Clock, type Outcome, refusal, refused, type Timers } from '@idunn/kernel';
import { noteKill, workTimers } from '@idunn/kernel/helper';
import { type RunReport, type RunRequest, stagePaths } from '@idunn/release';
import { gatherSecrets, type SecretSources, variablesOf } from '@idunn/system';
import { type Redactor, redactorOf, redactText } from '../../runtime/activations/log-file.ts';
import type { Confinement, StartedStep } from './confinement.ts';
import { judge, type KillReason, quotesNote } from './judge.ts';
import { StepOutput } from './output.ts';
import { redacted } from './redacted.ts';

export interface StepSurroundings extends SecretSources {
  /** The authority's stage directory. */
  readonly stages: string;
  readonly clock: Clock;
  readonly timers: Timers;
}

/** Runs one build step in its sandbox, within its limits of time and output. */
export async function runStep<Grant extends RunnerGrant>(
  surroundings: StepSurroundings,
  confinement: Confinement<Grant>,
  request: RunRequest & { readonly grant: Grant },
  signal: AbortSignal,
  line: (text: string) => void,
): Promise<Outcome<RunReport>> {
  const { stages, clock, timers } = surroundings;
  const { step, grant } = request;
  const [name] = step.argv;
  // I11: only a program name that the binding allows is resolved.
  const admitted = Object.hasOwn(grant.allowedPrograms, name) ? grant.allowedPrograms[name] : undefined;
  const program = grant.kind === 'dockerfile' ? step.dockerfile?.file : confinement.isBuiltIn ? name : admitted;
  if (program === undefined) {
    const reason = `Step ${step.id} starts ${name}, which profile ${step.profile} does not allow.`;
    return refused(refusal('program-not-admitted', reason));
  }
  const paths = stagePaths(stages, request.stage);
  const inside = await insideTree(paths.tree, step.cwd);
  if (inside === null) {
    const reason = `Step ${step.id}: ${step.cwd} is not a directory inside the source tree.`;
    return refused(refusal('step-not-started', reason));
  }
  const { secrets = [] } = grant;
  const values = await gatherSecrets(secrets, surroundings);
  if (!values.ok) return values;
  const granted = { ...grant, environment: { ...grant.environment, ...variablesOf(secrets, values.value) } };
  const redactor = redactorOf(values.value);
  if (signal.aborted) return refused(refusal('work-aborted', `Step ${step.id} was withdrawn.`));
  const log = join(paths.logs, `${step.id}.log`);
  await using output = await StepOutput.open(log, step.outputLimitBytes, line);
  const startedMs = clock.monotonicMs();
  const redact = (text: string): string => redactText(redactor, text);
  const started = await confinement.start({ request, grant: granted, paths, program, ...inside, signal, line, redact });
  if (!started.ok) return started;
  const { child, exit } = started.value;
  let verdict: KillReason | null = null;
  const end = (why: KillReason): void => {
    verdict ??= why;
    started.value.kill();
  };
  const withdraw = (): void => end('withdrawn');
  const withdrawTimer = workTimers(timers).after(step.timeoutMs, () => end('timed-out'));
  signal.addEventListener('abort', withdraw, { once: true });
  if (signal.aborted) withdraw();
  try {
    const over = (): void => end('too-much-output');
    const drained = Promise.all([
      drain(child.stdout, redactor, (chunk) => output.add('stdout', chunk), over),
      drain(child.stderr, redactor, (chunk) => output.add('stderr', chunk), over),
    ]);
    const exited = await exit;
    const durationMs = clock.monotonicMs() - startedMs;
    // Kill the step's remaining processes, which also closes the last writer of the pipes.
    const { contacted, images, note, blamesMemory, stuck, ended } = await started.value.cleared();
    await untilQuiet(drained, child, timers);
    const lastLines = await output.close();
    const report = { durationMs, outputBytes: output.bytes, contacted, ...(images && { images }) };
    const outcome = judge({ step, report, verdict, ...ended(exited), stuck, note, log, lastLines });
    if (blamesMemory && quotesNote(outcome)) noteKill('explained');
    return outcome;
  } finally {
    withdrawTimer();
    signal.removeEventListener('abort', withdraw);
  }
}

type StepChunk = (chunk: Buffer) => Promise<'within' | 'over'>;

async function drain(from: Readable | null, redactor: Redactor, add: StepChunk, over: () => void): Promise<void> {
  if (from === null) return;
  try {
    for await (const chunk of redacted(from, redactor)) if ((await add(chunk)) === 'over') over();
  } catch (error) {
    // The pipe was destroyed because a process outside the step held it open.
    if ((error as NodeJS.ErrnoException).code !== 'ERR_STREAM_PREMATURE_CLOSE') throw error;
  }
}

const QUIET_MS = 2_000;

/**
 * Waits at most `QUIET_MS` for the output, because a process that evaded the step's mark may hold the pipes open
 * forever.
 */
async function untilQuiet(drained: Promise<unknown>, child: StartedStep['child'], timers: Timers): Promise<void> {
  const cancel = timers.after(QUIET_MS, () => {
    child.stdout?.destroy();
    child.stderr?.destroy();
  });
  await drained.finally(cancel);
}

/** The tree's and the directory's real paths, when no link in them leads out of the tree. */
async function insideTree(tree: string, cwd: string): Promise<{ tree: string; directory: string } | null> {
  try {
    const [root, real] = await Promise.all([realpath(tree), realpath(join(tree, cwd))]);
    return real === root || real.startsWith(root + sep) ? { tree: root, directory: real } : null;
  } catch {
    return null;
  }
}
