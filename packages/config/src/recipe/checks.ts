// Checks the rules between the fields of one recipe, which its schema cannot express.

import { isWithin, SERVER_STORE_KINDS } from '@idunn/kernel';
import { type Document, faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { fieldName, type Path } from '../document/path.ts';
import type { Sections } from '../document/sections.ts';
import { slotsOf, type TemplatePart } from '../document/slots.ts';
import { isLoginSlot } from '../model/login.ts';
import { isServerKind } from '../traits.ts';
import { checkAttended, checkOwnCheck } from './check-attended.ts';
import { checkDocuments } from './check-documents.ts';
import { checkImage } from './check-image.ts';
import { checkMigrations } from './check-migrations.ts';
import { checkReleaseCommand } from './check-release-command.ts';
import { checkStatic } from './check-static.ts';
import { checkStores } from './check-stores.ts';
import { checkWritable } from './check-writable.ts';
import { programsAsked, type RecipeShape } from './schema.ts';

/**
 * Checks the constraints between fields. Fields that are themselves invalid are skipped, so no fault is reported twice.
 */
export function checkRecipe(document: Document, recipe: Sections<RecipeShape>): readonly ConfigFault[] {
  return [
    ...duplicates(document, ['external_input'], recipe.external_input),
    ...duplicates(document, ['artifact'], recipe.artifact),
    ...duplicates(document, ['step'], recipe.step),
    ...duplicates(document, ['process'], recipe.process),
    ...duplicates(document, ['job'], recipe.job),
    ...checkJobNames(document, recipe),
    ...duplicates(document, ['state', 'store'], recipe.state?.store),
    ...duplicates(document, ['state', 'store'], recipe.state?.store, 'path'),
    ...checkStores(document, recipe),
    ...duplicates(document, ['capability'], recipe.capability, 'name'),
    ...duplicates(document, ['dependency'], recipe.dependency, 'capability'),
    ...checkProduct(document, recipe),
    ...checkRunners(document, recipe),
    ...checkSteps(document, recipe),
    ...checkCacheDirectories(document, recipe),
    ...checkService(document, recipe),
    ...checkImage(document, recipe),
    ...checkWritable(document, recipe),
    ...checkSlots(document, recipe),
    ...checkAttended(document, recipe),
    ...checkOwnCheck(document, recipe),
    ...checkMigrations(document, recipe),
    ...checkReleaseCommand(document, recipe),
    ...checkDocuments(document, recipe),
  ];
}

/** Reports each list entry that repeats an earlier value, with a fault that shows both lines. */
export function duplicates<Key extends string = 'id'>(
  document: Document,
  list: Path,
  entries: readonly { readonly [K in NoInfer<Key>]: string }[] | undefined,
  key: Key = 'id' as Key,
): readonly ConfigFault[] {
  const firstIndexByValue = new Map<string, number>();
  return (entries ?? []).flatMap((entry, index) => {
    const earlier = firstIndexByValue.get(entry[key]);
    if (earlier === undefined || entry[key] === '') {
      firstIndexByValue.set(entry[key], index);
      return [];
    }
    const message = `${key} "${entry[key]}" is used twice`;
    return [
      faultAt(document, [...list, index, key], 'duplicate-name', message, document.place([...list, earlier, key])),
    ];
  });
}

/** A job and a process with the same name would share a log and be confused with each other. */
function checkJobNames(document: Document, { job = [], process = [] }: Sections<RecipeShape>): ConfigFault[] {
  return job.flatMap(({ id }, index) => {
    const other = process.findIndex((one) => one.id === id);
    if (other === -1) return [];
    const related = document.place(['process', other, 'id']);
    return [faultAt(document, ['job', index, 'id'], 'duplicate-name', `id "${id}" is used twice`, related)];
  });
}

function checkProduct(document: Document, recipe: Sections<RecipeShape>): ConfigFault[] {
  const hasTable = (field: string): boolean => Object.hasOwn(document.value, field);
  if (hasTable('static_release')) {
    return hasTable('service')
      ? [faultAt(document, ['static_release'], 'invalid-value', 'a recipe has [service] or [static_release], not both')]
      : checkStatic(document, recipe);
  }
  const faults: ConfigFault[] = [];
  if (!hasTable('service')) faults.push(faultAt(document, ['service'], 'missing-field', '[service] is missing'));
  // F23: a check that is switched off must never mean healthy.
  if (!hasTable('health')) faults.push(faultAt(document, ['health'], 'no-health-contract', '[health] is missing'));
  const { health, service } = recipe;
  const isRoutedHttp = service?.routed === true && service.protocol !== 'tcp' && service.protocol !== 'h2c';
  if (health?.kind === 'idunn' && isRoutedHttp && health.path === undefined) {
    const message = 'health.path is missing: a routed service needs a path by which its route is seen to serve';
    faults.push(faultAt(document, ['health'], 'missing-field', message, document.place(['service', 'routed'])));
  }
  return faults;
}

/** What a step fetches must be pinned by the source itself. */
function checkRunners(document: Document, { runner = {} }: Sections<RecipeShape>): ConfigFault[] {
  return Object.entries(runner).flatMap(([name, { network, lockfile }]) => {
    if (network === undefined || lockfile !== undefined) return [];
    const path = ['runner', name, 'lockfile'];
    const message = `runner.${name}.lockfile is missing: with a network, the file that pins what is fetched`;
    return [faultAt(document, path, 'missing-field', message, document.place(['runner', name, 'network']))];
  });
}

function checkSteps(document: Document, { step, runner }: Sections<RecipeShape>): ConfigFault[] {
  if (step === undefined || runner === undefined) return [];
  return step.flatMap((entry, index) => {
    const profile = Object.hasOwn(runner, entry.profile) ? runner[entry.profile] : undefined;
    if (profile === undefined) {
      const message = `step "${entry.id}" names the profile "${entry.profile}", which the recipe does not request`;
      return [faultAt(document, ['step', index, 'profile'], 'undefined-reference', message)];
    }
    const name = entry.argv[0] ?? '';
    if (profile.programs.includes(name)) return [];
    const message = `step "${entry.id}" starts "${name}", which runner.${entry.profile}.programs does not request`;
    const related = document.place(['runner', entry.profile, 'programs']);
    return [faultAt(document, ['step', index, 'argv', 0], 'undefined-reference', message, related)];
  });
}

function checkService(document: Document, recipe: Sections<RecipeShape>): ConfigFault[] {
  const { service, static_release, artifact } = recipe;
  if (artifact === undefined) return [];
  const faults: ConfigFault[] = [];
  const checkReference = (path: Path, name: string): void => {
    if (artifact.some((entry) => entry.id === name)) return;
    faults.push(faultAt(document, path, 'undefined-reference', `no [[artifact]] has the id "${name}"`));
  };
  if (static_release !== undefined) checkReference(['static_release', 'artifact'], static_release.artifact);
  if (service === undefined) return faults;

  const checkArtifactPath = (at: Path, id: string, path: string | undefined): void => {
    if (id !== '') checkReference([...at, 'artifact'], id);
    const kind = artifact.find((entry) => entry.id === id)?.kind;
    const name = fieldName([...at, 'path']);
    if (kind === 'directory' && path === undefined) {
      const message = `${name} is missing: the artifact is a directory`;
      faults.push(faultAt(document, [...at, 'path'], 'missing-field', message));
    }
    if (kind === 'file' && path !== undefined) {
      const message = `${name}: the artifact is one file and has no paths`;
      faults.push(faultAt(document, [...at, 'path'], 'invalid-value', message));
    }
  };
  const checkNeedsInterpreter = (at: Path, value: unknown, interpreter: string | undefined): void => {
    if (value === undefined || interpreter !== undefined) return;
    const interpreterAt = fieldName([...at.slice(0, -1), 'interpreter']);
    const message = `${fieldName(at)}: there is no ${interpreterAt} to pass it to`;
    faults.push(faultAt(document, at, 'invalid-value', message));
  };

  for (const { at, becomes, ...program } of programsAsked(recipe)) {
    checkArtifactPath(at, program.artifact, program.path);
    if (becomes !== undefined)
      checkArtifactPath([...at, 'becomes'], becomes.artifact ?? program.artifact, becomes.path);
    checkNeedsInterpreter([...at, 'interpreter_args'], program.interpreter_args, program.interpreter);
    checkNeedsInterpreter([...at, 'module'], program.module, program.interpreter);
    checkNeedsInterpreter([...at, 'becomes', 'module'], becomes?.module, becomes?.interpreter);
  }

  if (service.socket === true && service.protocol === undefined) {
    faults.push(
      faultAt(document, ['service', 'socket'], 'missing-field', 'service.protocol is missing: a socket needs one'),
    );
  }
  if (service.routed && service.protocol === undefined) {
    faults.push(
      faultAt(document, ['service', 'routed'], 'missing-field', 'service.protocol is missing: a route needs one'),
    );
  }
  return faults;
}

const IN_VARIABLE = 'a variable in [environment] of the binding, because any user can read arguments';

function checkSlots(document: Document, recipe: Sections<RecipeShape>): readonly ConfigFault[] {
  const { service, state, artifact, health } = recipe;
  const declared = {
    state: Object.hasOwn(document.value, 'state') ? (state?.store ?? 'unreadable') : [],
    artifacts: artifact?.map((entry) => entry.id) ?? 'unreadable',
    endpoint: service?.protocol !== undefined,
    socket: service?.socket === true,
    port: service?.port,
    secrets: service?.secrets ?? 'unreadable',
  } as const;

  const checkWords = (words: readonly TemplatePart[], at: Path): readonly ConfigFault[] =>
    words.flatMap((word, index) =>
      slotsOf(word).flatMap((slot) => {
        const missing = isLoginSlot(slot) ? IN_VARIABLE : slotNeeds(slot, declared);
        const where = typeof word === 'string' ? [...at, index] : [...at, index, 'slot'];
        const message = `slot "${slot}" needs ${missing}`;
        return missing === null ? [] : [faultAt(document, where, 'undefined-reference', message)];
      }),
    );
  return [
    ...programsAsked(recipe).flatMap(({ at, interpreter_args: interpreterArgs = [], args }) => [
      ...checkWords(interpreterArgs, [...at, 'interpreter_args']),
      ...checkWords(args, [...at, 'args']),
    ]),
    ...checkWords(health?.kind === 'command' ? health.argv : [], ['health', 'argv']),
    ...checkWords(recipe.check?.argv ?? [], ['check', 'argv']),
  ];
}

/** Describes what a placeholder needs but lacks. Returns `null` if the placeholder can be filled. */
export function slotNeeds(
  slot: string,
  declared: {
    readonly state: readonly { readonly id: string; readonly kind: string }[] | 'unreadable';
    readonly artifacts: readonly string[] | 'unreadable';
    readonly endpoint: boolean;
    readonly socket: boolean;
    readonly port?: number | undefined;
    readonly secrets: readonly string[] | 'unreadable';
  },
): string | null {
  const [kind = '', name = ''] = slot.split(':');
  const lacks = (names: readonly string[] | 'unreadable'): boolean => names !== 'unreadable' && !names.includes(name);
  const store = declared.state === 'unreadable' ? null : declared.state.find(({ id }) => id === name);
  const isInServer = store && isServerKind(store.kind);
  if (isLoginSlot(slot) && store !== null && !isInServer) {
    const kinds = SERVER_STORE_KINDS.map((one) => `"${one}"`).join(' or ');
    return `a [[state.store]] with the id "${name}" and kind = ${kinds}`;
  }

  switch (kind) {
    case 'state-root':
      return declared.state.length === 0 ? 'a [state] table in the recipe' : null;
    case 'state-path':
      if (isInServer) return `a store with files: use the slot "state-url:${name}"`;
      return store === undefined ? `a [[state.store]] with the id "${name}"` : null;
    case 'artifact':
      return lacks(declared.artifacts) ? `an [[artifact]] with the id "${name}"` : null;
    case 'secret-file':
      return lacks(declared.secrets) ? `"${name}" in service.secrets of the recipe` : null;
    case 'endpoint-socket':
      return declared.socket ? null : 'socket = true in [service] of the recipe';
    case 'endpoint-host':
    case 'endpoint-port':
      if (declared.port !== undefined) return `a port that Idunn chooses, and service.port is ${declared.port}`;
      if (declared.socket) return 'a port, and service.socket asks for none: use the slot "endpoint-socket"';
      return declared.endpoint ? null : 'service.protocol, which asks for an endpoint';
    default:
      return null;
  }
}

/** Idunn takes a cache directory out of the tree after its step, so the build's product must lie elsewhere. */
function checkCacheDirectories(document: Document, { step = [], artifact = [] }: Sections<RecipeShape>): ConfigFault[] {
  return step.flatMap(({ cache_directories: directories = [], cache }, index) => {
    const products = [...artifact.map(({ path }) => path), ...(cache?.outputs ?? [])];
    return directories.flatMap((directory) => {
      const lost = products.find((path) => isWithin(path, directory));
      if (lost === undefined) return [];
      const message = `cache_directories would keep ${lost} out of the release: name only a tool's cache`;
      return faultAt(document, ['step', index, 'cache_directories'], 'invalid-value', message);
    });
  });
}
