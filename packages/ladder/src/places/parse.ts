import { type Outcome, ok } from '@idunn/kernel';
import type { z } from 'zod';
import type { LadderPath } from '../ladder/check.ts';
import { type LadderDocument, readDocument } from '../ladder/document.ts';
import { type LadderFault, refusedFaults } from '../ladder/fault.ts';
import type { Ladder } from '../ladder/model.ts';
import { faultAt, fieldName } from '../ladder/parse.ts';
import { type DataPlace, type PlacedStore, type PlacesFile, placesSchema, type RunsPlace } from './schema.ts';
import { sharedData } from './shared.ts';

/**
 * Parses a places file for a ladder. It reports every mistake at once, each with file, line, column and field.
 * `resolvePath` resolves a path that the file names, following links.
 */
export function parsePlaces(
  source: string | Uint8Array,
  file: string,
  ladder: Ladder,
  resolvePath: (path: string) => string = (path) => path,
): Outcome<PlacesFile> {
  const document = readDocument(source, file);
  if (!('place' in document)) return refusedFaults(document);
  const read = placesSchema.safeParse(document.value);
  if (!read.success) return refusedFaults(read.error.issues.flatMap((issue) => faultsOf(document, issue)));

  const places = resolvePaths(read.data, resolvePath);
  const ladderSlots = new Set(ladder.slots.map(({ name }) => name));
  const names = [...ladderSlots].join(', ');
  const unknownSlots = Object.keys(places.slots).filter((name) => !ladderSlots.has(name));

  const faults = [
    ...unknownSlots.map((name) =>
      faultAt(document, ['slots', name], 'undefined-reference', `the ladder has no slot ${name}; it has ${names}`),
    ),
    ...Object.entries(places.slots)
      .filter(([, { runs, service }]) => service !== undefined && runs?.kind !== 'idunn')
      .map(([name]) =>
        faultAt(document, ['slots', name, 'service'], 'invalid-value', 'a service needs runs with the kind idunn'),
      ),
    ...sharedData(places.slots).map(({ slot, other }) =>
      faultAt(
        document,
        ['slots', slot, 'data'],
        'data-shared',
        slot === other
          ? `two stores of ${slot} are in one place, or one inside the other`
          : `${slot} has its data where ${other} has its own`,
      ),
    ),
  ];
  return faults.length > 0 ? refusedFaults(faults) : ok(places);
}

function resolvePaths(
  { audit, baseline, slots, ...rest }: PlacesFile,
  resolvePath: (path: string) => string,
): PlacesFile {
  return {
    ...rest,
    audit: resolvePath(audit),
    ...(baseline === undefined ? {} : { baseline: resolvePath(baseline) }),
    slots: Object.fromEntries(
      Object.entries(slots).map(([name, { runs, service, data }]) => [
        name,
        {
          ...(runs === undefined ? {} : { runs: resolveRunsPaths(runs, resolvePath) }),
          ...(service === undefined ? {} : { service }),
          ...(data === undefined ? {} : { data: resolveDataPaths(data, resolvePath) }),
        },
      ]),
    ),
  };
}

function resolveRunsPaths(runs: RunsPlace, resolvePath: (path: string) => string): RunsPlace {
  if (runs.kind === 'kubernetes') return { ...runs, kubeconfig: resolvePath(runs.kubeconfig) };
  const key = runs.authorizer === undefined ? {} : { authorizer: resolvePath(runs.authorizer) };
  return { ...runs, fleet: resolvePath(runs.fleet), ...key };
}

function resolveDataPaths(data: DataPlace, resolvePath: (path: string) => string): DataPlace {
  const further = Object.entries(data.further_stores ?? {}).map(([name, store]) => [
    name,
    resolveStorePaths(store, resolvePath),
  ]);
  return {
    ...resolveStorePaths(data, resolvePath),
    ...(further.length > 0 && { further_stores: Object.fromEntries(further) }),
  };
}

function resolveStorePaths<Store extends PlacedStore>(store: Store, resolvePath: (path: string) => string): Store {
  if (store.kind === 'sqlite' || store.kind === 'directory') return { ...store, path: resolvePath(store.path) };
  return store.password_file === undefined ? store : { ...store, password_file: resolvePath(store.password_file) };
}

function faultsOf(document: LadderDocument, issue: z.core.$ZodIssue): LadderFault[] {
  const issuePath = issue.path as LadderPath;
  if (issue.code === 'unrecognized_keys') {
    return issue.keys.map((key) => {
      const path = [...issuePath, key];
      return faultAt(document, path, 'unknown-field', `${fieldName(path)} is not a field of a places file`);
    });
  }
  const missing = issue.code === 'invalid_type' && issue.message.endsWith('received undefined');
  const message = missing
    ? `${fieldName(issuePath)} must be given`
    : `${fieldName(issuePath) || 'the file'}: ${issue.message}`;
  return [faultAt(document, issuePath, missing ? 'missing-field' : 'invalid-value', message)];
}
