import type { RefusalAnswer } from '@idunn/client';
import { containersIn } from '@idunn/client/words';
import { type Context, withSuggestion } from '../context.ts';

export interface ExecWords {
  readonly container: string | undefined;
  readonly command: string[];
}

/** The containers of a service. The list is empty if it has none, or if its status cannot be read. */
export async function containersOf({ client }: Pick<Context, 'client'>, target: string) {
  const status = await client.status(target);
  return containersIn(status.ok ? status.value.targets.find((view) => view.target === target) : undefined);
}

/**
 * Splits a container's name off the command. As with `docker compose exec`, the word after the service may name a
 * container, unless it follows `--`. `words` has every word after the service, without `--`.
 */
export async function withContainer(
  { client, environment: { argv } }: Pick<Context, 'client' | 'environment'>,
  target: string,
  { container, command: words }: ExecWords,
): Promise<ExecWords> {
  const afterDashes = argv.includes('--') ? argv.length - argv.indexOf('--') - 1 : 0;
  const [first, ...rest] = words;
  if (container !== undefined || first === undefined || words.length <= afterDashes)
    return { container, command: words };
  const containers = await containersOf({ client }, target);
  const isKnown = containers.some(({ name, service }) => first === name || first === service);
  // A lone word before `--` can only be meant as a container, so a misspelt one is refused with the right names.
  const isMeant = containers.length > 0 && afterDashes > 0 && rest.length === afterDashes;
  return isKnown || isMeant ? { container: first, command: rest } : { container, command: words };
}

/** Adds what was probably meant by an unknown service: a project's container, or else a service of a similar name. */
export async function withContainerSuggestion(
  { client }: Pick<Context, 'client'>,
  command: 'logs' | 'exec',
  word: string,
  refusal: RefusalAnswer,
): Promise<RefusalAnswer> {
  if (refusal.code !== 'target-unknown') return refusal;
  const status = await client.status();
  const lines = (status.ok ? status.value.targets : [])
    .filter(({ previewOf }) => previewOf === undefined)
    .filter((view) => containersIn(view).some(({ name, service }) => word === name || word === service))
    .map(({ target }) => `idunn ${command} ${target} ${word}`);
  if (lines.length === 0) return withSuggestion(refusal);
  return { ...refusal, remedy: `${word} is a container. Name its project first: ${lines.join(' or ')}` };
}
