import { FieldReader, ShapeError, textItem } from '../wire/shape.ts';

/** How to probe a program that knows nothing of Idunn, with every placeholder filled in. */
export interface AttendedContract {
  readonly probe: AttendedProbe;
  /** From the end of one probe to the start of the next. */
  readonly intervalMs: number;
  readonly timeoutMs: number;
  /** Consecutive successful probes that make the program `active`. */
  readonly successes: number;
  /** Consecutive failed probes that make the program `degraded`. */
  readonly failures: number;
  /** Set if the port relay listens on the program's socket, instead of the program itself. */
  readonly hasPortRelay?: true;
  /** Set if the program starts before its grant, although it has state. No launcher makes it wait. */
  readonly runsBeforeGrant?: true;
  /** The capabilities that the recipe declares, which the program cannot report itself. */
  readonly capabilities: readonly { readonly name: string; readonly schema: string }[];
}

export type AttendedProbe =
  | {
      readonly kind: 'http';
      readonly method: string;
      readonly path: string;
      readonly statuses: readonly number[];
      /** Text that a good body must contain. `null` accepts any body. */
      readonly body: string | null;
      readonly headers?: Readonly<Record<string, string>>;
    }
  | { readonly kind: 'tcp' }
  | { readonly kind: 'process' }
  | {
      readonly kind: 'command';
      readonly argv: readonly string[];
      readonly environment: Readonly<Record<string, string>>;
      /** Further variables, each with the name of the secret that is its value. */
      readonly secretVariables?: Readonly<Record<string, string>>;
      readonly cwd: string;
      /** Where the probe server inside the service listens. That server runs the command, and `argv` is empty. */
      readonly socket?: string;
    };

export function readAttended(shape: FieldReader, expected: FieldReader): AttendedContract {
  return {
    probe: readProbe(shape.object('probe')),
    intervalMs: shape.integer('intervalMs', 1),
    timeoutMs: shape.integer('timeoutMs', 1),
    successes: shape.integer('successes', 1),
    failures: shape.integer('failures', 1),
    ...(shape.raw('hasPortRelay') === true && { hasPortRelay: true }),
    ...(shape.raw('runsBeforeGrant') === true && { runsBeforeGrant: true }),
    capabilities: expected.list('capabilities', (item, path) => {
      const capability = new FieldReader(item, path);
      return { name: capability.text('name'), schema: capability.text('schema') };
    }),
  };
}

function readProbe(probe: FieldReader): AttendedProbe {
  const kind = probe.text('kind');
  switch (kind) {
    case 'http': {
      const headers = probe.raw('headers');
      return {
        kind,
        method: probe.text('method'),
        path: probe.text('path'),
        statuses: probe.list('statuses', integerItem),
        body: probe.nullable('body', () => probe.text('body')),
        ...(headers === undefined ? {} : { headers: readTexts(headers, 'headers') }),
      };
    }
    case 'tcp':
    case 'process':
      return { kind };
    case 'command': {
      const secrets = probe.raw('secretVariables');
      return {
        kind,
        argv: probe.list('argv', textItem),
        environment: readTexts(probe.raw('environment'), 'environment'),
        ...(secrets === undefined ? {} : { secretVariables: readTexts(secrets, 'secretVariables') }),
        cwd: probe.text('cwd'),
        ...(probe.raw('socket') === undefined ? {} : { socket: probe.text('socket') }),
      };
    }
    default:
      throw new ShapeError('launch.attended.probe.kind', 'a known kind of probe');
  }
}

function readTexts(value: unknown, field: string): Readonly<Record<string, string>> {
  const shape = new FieldReader(value, `launch.attended.probe.${field}`);
  return Object.fromEntries(Object.keys(value as object).map((name) => [name, shape.text(name)]));
}

function integerItem(item: unknown, path: string): number {
  if (typeof item !== 'number' || !Number.isSafeInteger(item)) throw new ShapeError(path, 'a whole number');
  return item;
}
