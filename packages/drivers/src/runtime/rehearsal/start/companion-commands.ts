import { companionLaunch } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { type LaunchInput, launchWords } from '../../activations/launch-command.ts';
import { executedWords } from '../../process/program-file.ts';
import type { RehearsalOrders } from './result.ts';

/** The companions that a rehearsal starts. `before` is the argv prefix that sets user and limits. */
export async function companionWords(
  context: LaunchInput,
  before: readonly string[],
  inImage: (
    launch: LaunchInput['launch'],
    argv: readonly string[],
  ) => Promise<Outcome<{ words: { argv: readonly string[] } }>> | undefined,
): Promise<Outcome<RehearsalOrders['companions']>> {
  const all: RehearsalOrders['companions'][number][] = [];
  for (const companion of context.launch.companions ?? []) {
    if (!companion.rehearsed) continue;
    const launch = companionLaunch(context.launch, companion);
    const words = launchWords({ ...context, launch });
    if (!words.ok) return words;
    const { name, settleMs, program } = companion;
    // The image's PATH finds the program.
    const isImage = program.kind === 'image';
    // Only the image knows the entrypoint that `use_entrypoint` asks for.
    const whole = isImage && program.entrypoint === undefined ? await inImage(launch, words.value.argv) : undefined;
    if (whole?.ok === false) return whole;
    const argv = isImage
      ? ok(whole?.value.words.argv ?? words.value.argv.slice(1))
      : executedWords(words.value.argv, words.value.environment['PATH']);
    if (!argv.ok) return argv;
    all.push({ name, argv: [...before, ...argv.value], cwd: words.value.cwd, settleMs });
  }
  return ok(all);
}
