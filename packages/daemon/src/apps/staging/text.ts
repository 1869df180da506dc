import { keyOf, tableText, tomlOf } from '@idunn/config/toml';
import { MARKS } from '@idunn/kernel/messages';

type Entry = readonly [key: string, value: unknown];

/** The sections in which each entry is written as its own table, such as `[runner.NAME]`. */
const NAMED: ReadonlySet<string> = new Set(['runner', 'interpreter', 'network', 'secret', 'link', 'process']);

const isTable = ([, value]: Entry): boolean => typeof value === 'object' && !Array.isArray(value);
const lineOf = ([key, value]: Entry): string => `${keyOf(key)} = ${tomlOf(value)}\n`;
const entriesOf = (table: unknown): readonly Entry[] => Object.entries(Object(table));

/** Lays a binding out as `init` does, with one line for each setting, because people and commands edit it later. */
export function stagingText(app: string, binding: object): string {
  // The round trip through JSON drops the keys whose value is `undefined`.
  const entries = entriesOf(JSON.parse(JSON.stringify(binding)));
  const sections = entries
    .filter(isTable)
    .flatMap(([name, table]) =>
      NAMED.has(name)
        ? entriesOf(table).map(([key, one]) => tableText(`${name}.${keyOf(key)}`, Object(one)))
        : tableText(name, Object(table)),
    );
  const writtenBy = `${MARKS.generated} idunn ladder add`;
  const header = `# A staging of ${app}. ${writtenBy}, and yours to change: docs/guides/ladder.md.\n`;
  return [header, ...entries.filter((entry) => !isTable(entry)).map(lineOf), ...sections].join('');
}
