import { evidence, type Facts, placeOf, sources } from '../facts.ts';
import { declaredFact, type Guess, type ProposedCapability, type Store } from '../model.ts';

/** What an embedded program declares in its sources through the workload package. */
export interface Contract {
  readonly stores: readonly Store[];
  /** `null` if the sources name none. */
  readonly schema: string | null;
  readonly capabilities: readonly ProposedCapability[];
  readonly guesses: readonly Guess[];
}

const OPENED = /\bidunn\.(store|path)\(\s*["']([a-z0-9-]{1,63})["']/g;
const SCHEMA = /\bstateSchema:\s*["']([\w./-]+)["']/;
const CAPABILITIES = /\bcapabilities:\s*\[([^\]]*)\]/;
const CAPABILITY = /name:\s*["']([\w./-]+)["'],\s*schema:\s*["']([\w./-]+)["']/g;

/** Whether the program signs its own presence: it imports the workload package. */
export const embedsWorkload = (facts: Facts): string | null =>
  evidence(sources(facts), /["'](?:@idunn\/workload|#workload)["']/)?.where ?? null;

/** The health path of a program that embeds the SDK. It needs one, because it has no lenient health check. */
export const sdkHealthPath = (facts: Facts): string =>
  evidence(sources(facts), /["'`](?:GET )?(\/healthz?)["'`]/)?.match[1] ?? '/';

/** Stores by the ids under which they are opened, the state schema, and the capabilities that it will claim. */
export function guessContract(facts: Facts): Contract {
  const texts = sources(facts);
  const opened = new Map<string, { readonly store: Store; readonly where: string }>();
  for (const { path, text } of texts) {
    for (const { 1: call, 2: id = '', index } of text.matchAll(OPENED)) {
      const store: Store =
        call === 'store' ? { id, kind: 'sqlite', path: `${id}.db` } : { id, kind: 'files', path: id };
      if (!opened.has(id)) opened.set(id, { store, where: placeOf(path, text, index) });
    }
  }
  const schema = evidence(texts, SCHEMA);
  const claimed = evidence(texts, CAPABILITIES);
  const capabilities = [...(claimed?.match[1] ?? '').matchAll(CAPABILITY)].map(([, name = '', of = '']) => ({
    name,
    schema: of,
  }));
  return {
    stores: [...opened.values()].map(({ store }) => store),
    schema: schema?.match[1] ?? null,
    capabilities,
    guesses: [
      ...[...opened.values()].map(({ store: { id, kind, path }, where }) =>
        declaredFact(
          `its store ${id} is ${kind === 'sqlite' ? 'a SQLite file' : 'a directory'}, ${path}`,
          `${where} opens it`,
        ),
      ),
      ...(schema === null
        ? []
        : [declaredFact(`its state has the schema ${schema.match[1]}`, `${schema.where} names it`)]),
      ...capabilities.map(({ name, schema: of }) =>
        declaredFact(`it provides ${name} (${of})`, `${claimed?.where ?? 'a source'} claims it`),
      ),
    ],
  };
}
