// Reads the variables, volumes and inline files of one service of a Coolify template, before interpolation. Pure.
import { itemsOf, tableOf } from '../grants/findings.ts';

type Written = Readonly<Record<string, unknown>>;
/** The value is `null` for a bare name. */
type Assignment = readonly [name: string, value: string | null];

export interface TemplateService {
  readonly name: string;
  readonly written: Written;
  readonly environment: readonly Assignment[];
  readonly namedVolumes: readonly string[];
  readonly contents: readonly (readonly [source: string, text: string])[];
}

const VOLUME_NAME = /^\w[\w.-]*$/;

export function serviceOf(name: string, written: Written): TemplateService {
  const mounts = itemsOf(written['volumes'] ?? []).map(
    (mount): Written => (typeof mount === 'string' ? { source: /^([^:]*):/.exec(mount)?.[1] } : tableOf(mount)),
  );
  return {
    name,
    written,
    environment: assignmentsOf(written['environment']),
    namedVolumes: mounts.flatMap(({ type = 'volume', source }) =>
      type === 'volume' && typeof source === 'string' && VOLUME_NAME.test(source) ? source : [],
    ),
    contents: mounts.flatMap(({ source, content }) =>
      typeof source === 'string' && typeof content === 'string' ? [[source, content] as const] : [],
    ),
  };
}

function assignmentsOf(environment: unknown): readonly Assignment[] {
  return itemsOf(environment ?? []).flatMap((item): Assignment[] => {
    if (typeof item === 'string') {
      const [name = '', value = null] = item.split(/=(.*)/s);
      return [[name, value]];
    }
    return Object.entries(tableOf(item)).flatMap(([name, value]): Assignment[] =>
      value === null || typeof value === 'string' ? [[name, value]] : [],
    );
  });
}
