// Reads the compose templates of coollabsio/coolify and Dokploy/templates. Only Dokploy's get variables here.
import { existsSync, globSync, readFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Refusal } from '@idunn/kernel';

export interface Template {
  readonly name: string;
  /** By their name in the repository that the template stands for. */
  readonly files: Readonly<Record<string, string>>;
  readonly variables: Readonly<Record<string, string>>;
  /** Idunn must plan it as it is, even if Compose alone refuses it. */
  readonly isForCoolify?: true;
  readonly isFromCatalogue?: true;
  /** Why the catalogue gives it no files. */
  readonly refusal?: Refusal;
}

/** Any value of the right form will do. */
export const madeUp = (name: string): string => (/port/i.test(name) ? '18080' : 'example');

/** Tells the two repositories apart by their layout. */
export const templatesIn = (checkout: string): readonly Template[] =>
  [
    ...globSync(join(checkout, 'templates/compose/*.y{a,}ml')).map(ofCoolify),
    ...globSync(join(checkout, 'blueprints/*/docker-compose.y{a,}ml')).map(ofDokploy),
  ].toSorted((one, other) => one.name.localeCompare(other.name));

const ofCoolify = (file: string): Template => ({
  name: basename(file).replace(/\.ya?ml$/, ''),
  files: { 'compose.yaml': readFileSync(file, 'utf8') },
  variables: {},
  isForCoolify: true,
});

/** `template.toml` has the variables as a table or as a list. Their values may name its `[variables]`. */
function ofDokploy(file: string): Template {
  const settings = join(dirname(file), 'template.toml');
  const text = existsSync(settings) ? readFileSync(settings, 'utf8').replaceAll(/"""[^]*?"""|'''[^]*?'''/g, '""') : '';
  const pairs = [
    ...text.matchAll(/^\s*"?(\w+)"?\s*=\s*["']?(.*?)["']?\s*(?: #.*)?$/gm),
    ...text.matchAll(/["']([A-Za-z_]\w*)=(.*?)["']\s*[,\]\n]/g),
  ].map(([, name = '', value = '']) => [name, value] as const);
  const named = new Map(pairs.toReversed());
  const filled = (value: string, depth: number): string =>
    value.replaceAll(/\$\{([^}]*)\}/g, (_, name: string) =>
      depth > 0 && named.has(name) ? filled(named.get(name) ?? '', depth - 1) : madeUp(name),
    );
  const variables = pairs.filter(([name]) => /^[A-Z]/.test(name)).map(([name, value]) => [name, filled(value, 3)]);
  return {
    name: basename(dirname(file)),
    files: { 'docker-compose.yml': readFileSync(file, 'utf8') },
    variables: Object.fromEntries(variables),
  };
}
