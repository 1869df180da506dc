import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { digestBytes, type Outcome, seen } from '@idunn/kernel';
import { type BindingDocument, parseBinding } from '../binding/parse.ts';
import { type ConfigFault, faultsOf } from '../document/fault.ts';
import type { Fleet } from '../fleet/fleet.ts';
import type { Plan } from '../model/plan.ts';
import { type AnyPlan, isStaticPlan, type StaticPlan } from '../model/site.ts';
import type { SourceFacts } from '../model/source-facts.ts';
import { compileAnyPlan, compilePlan } from '../plan/compile.ts';
import { type HostFacts, hostQuestions } from '../plan/host-facts.ts';
import { parseRecipe, type RecipeDocument } from '../recipe/parse.ts';

/** The TOML blocks of a docs page, in order. */
export function docsExample(page: string, folder = 'reference'): string {
  const text = readFileSync(new URL(`../../../../docs/${folder}/${page}.md`, import.meta.url), 'utf8');
  const block = /```toml\n([\s\S]*?)```/.exec(text)?.[1];
  if (block === undefined) throw new Error(`docs/${folder}/${page}.md has no example`);
  return block;
}

export function valueOf<T>(outcome: Outcome<T>): T {
  if (!outcome.ok) throw new Error(`refused: ${JSON.stringify(outcome.refusal, null, 2)}`);
  return outcome.value;
}

export function refusalOf(outcome: Outcome<unknown>) {
  if (outcome.ok) throw new Error(`not refused: ${JSON.stringify(outcome.value)}`);
  return outcome.refusal;
}

/** Each fault as `line:column code message`. */
export const faultLines = (outcome: Outcome<unknown>): string[] => faultsOf(refusalOf(outcome)).map(faultLine);
export const faultLine = ({ line, column, code, message }: ConfigFault): string =>
  `${line}:${column} ${code} ${message}`;

export const recipe = (text = docsExample('recipe')): RecipeDocument => valueOf(parseRecipe(text, 'recipe.toml'));
export const binding = (text = docsExample('binding')): BindingDocument => valueOf(parseBinding(text, 'binding.toml'));

export function fleetOf(...bindings: readonly BindingDocument[]): Fleet {
  return {
    id: 'home',
    root: '/fleet',
    directories: { state: '/var/a', runtime: '/var/b', releases: '/var/c', logs: '/var/d', cache: '/var/e' },
    ports: { from: 20_000, to: 20_999 },
    daemon: { queueDepth: 8 },
    notify: [],
    source: { reader: null, originOwners: [] },
    profiles: {},
    bindings: new Map(bindings.map((document) => [document.binding.target, document])),
  };
}

export function factsFor({ digest }: Pick<RecipeDocument, 'digest'>): SourceFacts {
  return {
    origin: 'https://git.example.org/games/ghostlight.git',
    ref: 'refs/heads/main',
    selection: 'ref-head',
    objectFormat: 'sha1',
    commit: '1'.repeat(40),
    tree: '2'.repeat(40),
    recipePath: 'deployment/idunn/recipe.toml',
    recipeBlob: '3'.repeat(40),
    recipeDigest: digest,
    gitlinks: [],
    lfsPointers: 'refuse',
    authorization: null,
    minimumRevision: '4b825dc642cb6eb9a060e54bf8d69288fbee4904',
  };
}

/** A machine on which everything is as the example binding says; each directory stands alone. */
export function hostFacts(more: Partial<HostFacts> = {}): HostFacts {
  const lineage = (path: string) => seen([path, '/']);
  return {
    interpreters: { '/usr/bin/node': seen(digestBytes('node')) },
    programs: { '/usr/bin/node': seen('executable') },
    secrets: { '/etc/idunn/secrets/ghostlight-api-key': seen('private') },
    directories: Object.fromEntries(
      ['/srv/ghostlight', '/srv/almanac', '/fleet', '/var/a', '/var/b', '/var/c', '/var/d', '/var/e'].map((path) => [
        path,
        lineage(path),
      ]),
    ),
    mounts: {},
    users: { steward: seen(1_234) },
    signer: seen({ keyId: 'ed25519:00', publicKey: Buffer.alloc(32).toString('base64') }),
    ...more,
  };
}

/** Replaces one piece of the text, which must be there. */
export function change(text: string, from: string, to: string): string {
  if (!text.includes(from)) throw new Error(`the example has no ${from}`);
  return text.replace(from, to);
}

/** The plan of the documented recipe under the documented binding. */
export function examplePlan(): Plan {
  const [asked, bound] = [recipe(), binding()];
  const facts = factsFor(asked);
  return valueOf(
    compilePlan({
      fleet: fleetOf(bound),
      machine: 'local',
      binding: bound,
      recipe: asked,
      facts,
      hostFacts: hostFacts(),
    }),
  );
}

export const STATIC_RECIPE = `schema = "idunn.recipe/v1"
target = "site"
[[artifact]]
id = "site"
path = "public"
kind = "directory"
[static_release]
artifact = "site"
`;

export const STATIC_BINDING = `schema = "idunn.binding/v1"
target = "site"
[source]
origin = "https://git.example.org/site.git"
ref = "refs/heads/main"
minimum_revision = "4b825dc642cb6eb9a060e54bf8d69288fbee4904"
[workload]
driver = "static-release"
`;

/** Compiles on a machine without links, where a directory is known by its path. */
export function compileStatic(recipeText: string, bindingText: string, ...others: string[]): Outcome<AnyPlan> {
  const [asked, bound] = [recipe(recipeText), binding(bindingText)];
  const fleet = fleetOf(bound, ...others.map((text) => binding(text)));
  const lineage = (path: string): string[] => (path === '/' ? [''] : [path, ...lineage(dirname(path))]);
  const directories = Object.fromEntries(
    hostQuestions(fleet, bound).directories.map((path) => [path, seen(lineage(path))]),
  );
  const facts = factsFor(asked);
  return compileAnyPlan({
    fleet,
    machine: 'local',
    binding: bound,
    recipe: asked,
    facts,
    hostFacts: hostFacts({ directories }),
  });
}

export function exampleStaticPlan(): StaticPlan {
  const plan = valueOf(compileStatic(STATIC_RECIPE, `${STATIC_BINDING}[route]\nlisten = { port = 8080 }\n`));
  if (!isStaticPlan(plan)) throw new Error('the example is not static');
  return plan;
}
