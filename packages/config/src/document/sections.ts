import { lookalikeIn } from '@idunn/kernel';
import type { z } from 'zod';
import { type Document, faultAt } from './document.ts';
import type { ConfigFault } from './fault.ts';
import { fieldName, type Path } from './path.ts';

/** The top-level fields that are valid, even if others are not. */
export type Sections<Shape extends z.ZodRawShape> = { readonly [K in keyof Shape]?: z.infer<Shape[K]> };

/**
 * Validates each top-level field separately. Cross-field checks can then still run on the valid ones, and all faults
 * are reported at once.
 */
export function parseSections<Shape extends z.ZodRawShape>(
  shape: Shape,
  document: Document,
): { readonly sections: Sections<Shape>; readonly faults: readonly ConfigFault[] } {
  const faults: ConfigFault[] = [];
  const sections: Record<string, unknown> = {};
  // In TOML, a line added at the end of a file belongs to the last table.
  const placed = (fault: ConfigFault): ConfigFault => {
    const name = fault.field.slice(fault.field.lastIndexOf('.') + 1);
    if (fault.code !== 'unknown-field' || !Object.hasOwn(shape, name)) return fault;
    return { ...fault, message: `${fault.message}; ${name} is a field of the top level, above the first [table]` };
  };
  for (const key of Object.keys(document.value)) {
    if (!Object.hasOwn(shape, key)) faults.push(faultAt(document, [key], 'unknown-field', unknownMessage([key])));
  }
  for (const [key, schema] of Object.entries(shape)) {
    const result = (schema as z.ZodType).safeParse(document.value[key]);
    if (result.success) sections[key] = result.data;
    else for (const issue of result.error.issues) faults.push(...issueFaults(document, [key], issue).map(placed));
  }
  return { sections: sections as Sections<Shape>, faults };
}

type Issue = z.core.$ZodIssue;

function issueFaults(document: Document, base: Path, issue: Issue): ConfigFault[] {
  const path = [...base, ...(issue.path as Path)];
  switch (issue.code) {
    case 'unrecognized_keys':
      return issue.keys.map((key) =>
        faultAt(document, [...path, key], 'unknown-field', unknownMessage([...path, key])),
      );
    case 'invalid_key':
      return [
        faultAt(document, path, 'invalid-value', `${fieldName(path)}: ${issue.issues[0]?.message ?? issue.message}`),
      ];
    case 'invalid_union':
      return unionFaults(document, path, issue);
    default:
      break;
  }
  return [wrongValue(document, path, issue.message)];
}

function wrongValue(document: Document, path: Path, message: string): ConfigFault {
  const value = valueAt(document.value, path);
  if (value === undefined) return faultAt(document, path, 'missing-field', `${fieldName(path)} is missing`);
  const hint = typeof value === 'string' ? lookalikeIn(value) : '';
  return faultAt(document, path, 'invalid-value', `${fieldName(path)}: ${lowerFirst(message)}${hint}`);
}

/** For a union, report the faults of the closest alternative: the one whose faults are nested inside the value. */
function unionFaults(document: Document, path: Path, issue: Issue & { code: 'invalid_union' }): ConfigFault[] {
  const nearest = issue.errors.find((issues) =>
    issues.some((inner) => inner.path.length > 0 || inner.code === 'custom'),
  );
  if (nearest !== undefined) return nearest.flatMap((inner) => issueFaults(document, path, inner));
  return [wrongValue(document, path, issue.message)];
}

const unknownMessage = (path: Path): string => `unknown field ${fieldName(path)}`;

const lowerFirst = (text: string): string => text.charAt(0).toLowerCase() + text.slice(1);

function valueAt(value: unknown, path: Path): unknown {
  return path.reduce<unknown>(
    (inner, part) =>
      inner !== null && typeof inner === 'object' ? (inner as Record<string | number, unknown>)[part] : undefined,
    value,
  );
}
