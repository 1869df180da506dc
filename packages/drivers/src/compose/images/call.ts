// Runs `compose build` and `compose pull`, and finds the error in their output.

import { join } from 'node:path';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { removeTree } from '@idunn/kernel/ownership';
import { makeDirectory, placePrivate } from '@idunn/system/files';
import { buildErrorIn } from '../../runtime/logs/build-error.ts';
import type { ComposeContext } from '../context.ts';
import { projectName } from '../names.ts';

/** A longer line is passed on in parts. */
const LINE_LIMIT = 65_536;
const QUOTE_LIMIT = 500;
/** A pull writes such a line for each step of each layer. */
const LAYER_PROGRESS = /^\s*[0-9a-f]{12} (?:Pulling fs layer|Waiting|Download|Verifying|Extracting)/;

const VARIABLES = {
  DOCKER_BUILDKIT: '1',
  // Use the default builder, because no other can see Docker's images.
  BUILDX_BUILDER: 'default',
  // Turn attestations off. They contain the time of the build, so they would change the image's id.
  BUILDX_NO_DEFAULT_ATTESTATIONS: '1',
  BUILDX_GIT_INFO: '0',
} as const;

/** With no entry at all, Docker's client would look for a credential helper on the `PATH`. */
const NO_LOGINS = JSON.stringify({ auths: { 'none.invalid': {} } });

/** Where one target's images are built or pulled. */
export interface ImageWork {
  readonly context: ComposeContext;
  readonly target: string;
  readonly signal: AbortSignal;
  /** Gets each line of Compose's output, without secrets. */
  readonly line: (text: string) => void;
  readonly redact: (text: string) => string;
  /** No registry gets a login of the machine, and only an image that a registry serves without one is used. */
  readonly isPublic?: boolean | undefined;
}

/** Gives `use` an empty directory in memory that only root can enter. */
export async function inPrivate<T>(
  { context, target }: ImageWork,
  purpose: 'build' | 'pull',
  use: (directory: string) => Promise<T>,
): Promise<T> {
  // A build uses a fixed name, so that it also deletes secrets that a crash left there. That is safe, because a target
  // builds one release at a time.
  const name = purpose === 'build' ? `${target}.build` : `${target}.${context.ids.fresh('pull')}`;
  const directory = join(context.directories.runtime, 'project-images', name);
  await removeTree(directory);
  await makeDirectory(directory);
  try {
    return await use(directory);
  } finally {
    await removeTree(directory);
  }
}

/** Lets Compose build or pull every service of a model. A refusal's reason is the line with the error. */
export async function callCompose(
  { context, target, signal, line, redact, isPublic }: ImageWork,
  directory: string,
  model: object,
  command: 'build' | 'pull',
): Promise<Outcome<'done'>> {
  const file = join(directory, 'compose.json');
  await placePrivate(file, JSON.stringify(model));
  if (isPublic) await placePrivate(join(directory, 'config.json'), NO_LOGINS);

  let buffered = '';
  const emitLines = (text: string): void => {
    for (const outputLine of redact(text).split(/\r?\n/))
      if (outputLine.trim() !== '' && !LAYER_PROGRESS.test(outputLine)) line(outputLine);
  };
  const onOutput = (text: string): void => {
    buffered += text;
    const completeLength = buffered.length > LINE_LIMIT ? buffered.length : buffered.lastIndexOf('\n') + 1;
    emitLines(buffered.slice(0, completeLength));
    buffered = buffered.slice(completeLength);
  };

  const args = ['--progress', 'plain', '--project-name', projectName(context, target), '--file', file, command];
  const logins = isPublic && { configDirectory: directory };
  const ended = await context.compose.run({ args, variables: VARIABLES, signal, onOutput, ...logins });
  emitLines(buffered);
  if (!ended.ok) return ended;
  if (ended.value.code === 0) return ok('done');
  if (signal.aborted) return refused(refusal('work-aborted', `The ${command} for ${target} was withdrawn.`));
  return refused(refusal('image-unavailable', errorOf(redact(`${ended.value.stdout}\n${ended.value.stderr}`))));
}

/**
 * Extracts the error of a failed build. Compose's last line says which command failed. The output of that command,
 * which BuildKit repeats, says why.
 */
export function errorOf(output: string): string {
  const lines = output.split(/\r?\n/).filter((line) => line.trim() !== '');
  const errorLine = lines.findLast((line) => /failed to solve|^\s*error\b/i.test(line)) ?? lines.at(-1);
  const begin = lines.findLastIndex((line) => /^ > \[.*:$/.test(line));
  const failedStepLines = begin === -1 ? [] : lines.slice(begin + 1, lines.indexOf('------', begin));
  const repeated = failedStepLines.map((line) => line.replace(/^(?:#\d+ )?\d+\.\d+ /, ''));
  // Search the whole output first, because BuildKit repeats only the last ten lines.
  const cause =
    failedStepLines.length === 0 ? undefined : (buildErrorIn(lines) ?? buildErrorIn(repeated) ?? repeated.at(-1));
  const quote = (text: string): string => text.trim().slice(0, QUOTE_LIMIT);
  if (errorLine === undefined) return 'Compose gave no reason';
  return cause === undefined
    ? quote(errorLine)
    : `${quote(cause)} (${quote(errorLine.replace(/^.*failed to solve: /, ''))})`;
}
