import { companionLaunch } from '@idunn/config';
import { type Outcome, ok } from '@idunn/kernel';
import { type LaunchInput, launchWords } from '../../activations/launch-command.ts';
import { executedWords } from '../../process/program-file.ts';
import type { RehearsalOrders } from './result.ts';

/** Builds the commands of the companions that a rehearsal starts. `prefix` is the argv that sets user and limits. */
export async function companionWords(
  context: LaunchInput,
  prefix: readonly string[],
  inImage: (
    launch: LaunchInput['launch'],
    argv: readonly string[],
  ) => Promise<Outcome<{ words: { argv: readonly string[] } }>> | undefined,
): Promise<Outcome<RehearsalOrders['companions']>> {
  const commands: RehearsalOrders['companions'][number][] = [];
  for (const companion of context.launch.companions ?? []) {
    if (!companion.rehearsed) continue;
    const launch = companionLaunch(context.launch, companion);
    const words = launchWords({ ...context, launch });
    if (!words.ok) return words;
    const { name, settleMs, program } = companion;
    // In an image the program is not resolved here, because the image's own PATH finds it.
    const isImage = program.kind === 'image';
    // Only the image knows the entrypoint that `use_entrypoint` asks for.
    const withEntrypoint =
      isImage && program.entrypoint === undefined ? await inImage(launch, words.value.argv) : undefined;
    if (withEntrypoint?.ok === false) return withEntrypoint;
    const argv = isImage
      ? ok(withEntrypoint?.value.words.argv ?? words.value.argv.slice(1))
      : executedWords(words.value.argv, words.value.environment['PATH']);
    if (!argv.ok) return argv;
    commands.push({ name, argv: [...prefix, ...argv.value], cwd: words.value.cwd, settleMs });
  }
  return ok(commands);
}
