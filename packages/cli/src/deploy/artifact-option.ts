import { InvalidArgumentError, Option } from 'commander';

/**
 * One `--artifact`: a local path, or a digest that the daemon already has or fetches itself. `url` is `null` for an
 * uploaded one.
 */
export type ArtifactWord = { readonly id: string } & (
  | { readonly path: string }
  | { readonly sha256: `sha256:${string}`; readonly url: string | null }
);

export function artifactWords(text: string, before: readonly ArtifactWord[] = []): readonly ArtifactWord[] {
  const [, id, from] = /^([a-z0-9][a-z0-9-]{0,62})=(.+)$/s.exec(text) ?? [];
  if (id === undefined || from === undefined) {
    throw new InvalidArgumentError('Give ID=FILE, ID=DIRECTORY or ID=URL#sha256=DIGEST, with an id of the recipe.');
  }
  if (before.some((artifact) => artifact.id === id))
    throw new InvalidArgumentError(`The artifact ${id} is given twice.`);
  if (/^sha256:[0-9a-f]{64}$/.test(from)) return [...before, { id, sha256: `sha256:${from.slice(-64)}`, url: null }];
  if (!/^[a-z][a-z0-9+.-]*:\/\//i.test(from)) return [...before, { id, path: from }];
  const [, url, digits] = /^(https:\/\/[^#\s]{1,2000})#sha256=(?:sha256:)?([0-9a-f]{64})$/i.exec(from) ?? [];
  const parsed = URL.parse(url ?? '');
  if (url === undefined || digits === undefined || parsed?.username !== '' || parsed.password !== '') {
    throw new InvalidArgumentError('Give an https URL without a login, then #sha256= and 64 hexadecimal digits.');
  }
  return [...before, { id, sha256: `sha256:${digits.toLowerCase()}`, url }];
}

export const artifactOption = (): Option =>
  new Option(
    '--artifact <id=source>',
    'a prebuilt artifact: ID=FILE, ID=DIRECTORY or ID=URL#sha256=DIGEST; once for each of the recipe',
  ).argParser(artifactWords);
