import { posix } from 'node:path';
import { composeSources, type Doubt, declaredFact, type Facts, type Guess } from '@idunn/init';
import { readByCompose } from '../edge/check-files.ts';

/** Adds Docker Compose's own reading of the app's compose files, where this machine has the plugin. */
export async function withComposeModel(
  facts: Facts,
): Promise<{ readonly facts: Facts; readonly guesses: readonly Guess[]; readonly doubts: readonly Doubt[] }> {
  const sources = composeSources(facts);
  if (sources === null) return { facts, guesses: [], doubts: [] };
  const { file, name, files, texts } = sources;
  const fromTop = (path: string): string => posix.join(facts.prefix, path);
  const { model, isInvalid } = await readByCompose({
    name,
    files: files.map(fromTop),
    texts: texts.map(({ path, text }) => ({ path: fromTop(path), text })),
  });
  if (model === null) {
    // Do not show Compose's message, because it may quote a secret.
    const what = `Docker Compose refuses ${files.join(' with ')}, so init used its own reader`;
    return {
      facts,
      guesses: [],
      doubts: isInvalid ? [{ what, remedy: 'To see why, run docker compose config.' }] : [],
    };
  }
  return {
    facts: { ...facts, compose: { chosen: [], texts: [], ...facts.compose, model: { file, text: model } } },
    guesses: [declaredFact(`Docker Compose read ${files.join(' with ')}`, 'its plugin is installed')],
    doubts: [],
  };
}
