import { type Document, faultAt, isDefault } from './document.ts';
import type { ConfigFault } from './fault.ts';
import { type Path } from './path.ts';

/** A configuration feature that this version parses but does not implement. */
export interface Unsupported {
  /** The field's path. `*` matches any key or element. */
  readonly at: Path;
  /** Selects the unsupported values. Defaults to all values. */
  readonly when?: (value: unknown) => boolean;
  /** The feature's display name, such as `static releases`. */
  readonly feature: string;
}

export const isNot =
  (...supported: readonly unknown[]) =>
  (value: unknown): boolean =>
    !supported.includes(value);

/**
 * Returns a fault for every use of an unsupported feature, so none is silently ignored. A default is no use: nobody
 * asked for it, so it must not stop a deployment.
 */
export function unsupportedFaults(document: Document, features: readonly Unsupported[]): readonly ConfigFault[] {
  return features.flatMap(({ at, when, feature }) =>
    matches(document.value, at).flatMap(({ path, value }) =>
      (when === undefined || when(value)) && !isDefault(document, path)
        ? [faultAt(document, path, 'feature-not-yet-supported', `${feature}: not supported`)]
        : [],
    ),
  );
}

interface Match {
  readonly path: Path;
  readonly value: unknown;
}

function matches(root: unknown, pattern: Path): readonly Match[] {
  return pattern.reduce<readonly Match[]>(
    (found, part) => found.flatMap((match) => descend(match, part)),
    [{ path: [], value: root }],
  );
}

function descend({ path, value }: Match, part: string | number): readonly Match[] {
  if (value === null || typeof value !== 'object') return [];
  if (part === '*') {
    const keys: Path = Array.isArray(value) ? [...value.keys()] : Object.keys(value);
    return keys.flatMap((key) => descend({ path, value }, key));
  }
  if (!Object.hasOwn(value, part)) return [];
  return [{ path: [...path, part], value: (value as Record<string | number, unknown>)[part] }];
}
