// Checks that the binding grants everything that the recipe requests (I11).

import { slotsOfVariable } from '../binding/environment.ts';
import type { BindingDocument } from '../binding/parse.ts';
import type { Binding } from '../binding/schema.ts';
import { cellFaults, refusedCell } from '../combinations/cells.ts';
import type { Feature } from '../combinations/features.ts';
import { placesOfDrivers } from '../combinations/places.ts';
import { faultAt } from '../document/document.ts';
import type { ConfigFault } from '../document/fault.ts';
import { type Path } from '../document/path.ts';
import { slotsOf } from '../document/slots.ts';
import { rulesOf } from '../proxies/check.ts';
import { slotNeeds } from '../recipe/checks.ts';
import type { RecipeDocument } from '../recipe/parse.ts';
import { programsAsked, type Recipe } from '../recipe/schema.ts';
import { INTERPRETER_ARTIFACT } from './launch.ts';

/**
 * Checks everything that the recipe requests against what the binding grants (I11). Each fault shows the recipe's line
 * and the nearest line of the binding.
 */
export function checkAdmission(asked: RecipeDocument, bound: BindingDocument): readonly ConfigFault[] {
  const { recipe } = asked;
  const { binding } = bound;
  const faults: ConfigFault[] = [];
  const tools = [...new Set([...(binding.tools ?? []), ...Object.keys(recipe.tools ?? {})])];
  const line = `tools = ["${tools.join('", "')}"]`;
  const grantTools =
    tools.length > (binding.tools?.length ?? 0) ? `Write ${line} below target in the binding.` : undefined;
  const not: Not = (path, grant, message, code = 'not-admitted', remedy, facts = {}) => {
    const fault = { ...faultAt(asked.document, path, code, message, bound.document.place(grant)), ...facts };
    const better = /^(?:interpreter|allowed_programs)$/.test(String(grant.at(-1))) ? grantTools : remedy;
    faults.push(better === undefined ? fault : { ...fault, remedy: better });
  };

  // A preview or a staging deploys production's recipe under a name of its own.
  if (recipe.target !== binding.target && (binding.preview_of ?? binding.staging_of) === undefined) {
    not(
      ['target'],
      ['target'],
      `the recipe is for "${recipe.target}", the binding for "${binding.target}"`,
      'target-mismatch',
    );
  }
  for (const [name, profile] of Object.entries(recipe.runner)) {
    const grant = own(binding.runner, name);
    if (grant === undefined) {
      not(['runner', name], ['runner'], `the binding has no runner profile "${name}"`);
      continue;
    }
    profile.programs.forEach((program, index) => {
      if (own(grant.allowed_programs, program) !== undefined) return;
      const where = ['runner', name, 'allowed_programs'];
      not(['runner', name, 'programs', index], where, `runner.${name}.allowed_programs does not list "${program}"`);
    });
    if (profile.network !== undefined && grant.network !== profile.network) {
      const where = ['runner', name, 'network'];
      const granted = grant.network === undefined ? 'no network' : `the network "${grant.network}"`;
      not(where, where, `the recipe asks for the network "${profile.network}", runner.${name} grants ${granted}`);
    }
    profile.environment.forEach((variable, index) => {
      if (own(grant.environment, variable) !== undefined) return;
      const where = ['runner', name, 'environment'];
      not(['runner', name, 'environment', index], where, `runner.${name}.environment gives no value to ${variable}`);
    });
  }
  recipe.capability.forEach(({ name }, index) => {
    if (binding.capabilities.includes(name)) return;
    const message = `the binding does not allow the capability "${name}": list it under capabilities`;
    not(['capability', index, 'name'], ['capabilities'], message);
  });
  if (recipe.health?.kind === 'process' && binding.workload.driver !== 'container') {
    not(['health', 'kind'], ['workload', 'driver'], 'the kind "process" needs the driver "container"');
  }
  checkService(asked, bound, not);
  if (recipe.static_release === undefined) checkPlaces(asked, bound, not, faults);
  checkProtocol(asked, bound, not);
  faults.push(...checkDrivers(asked, bound));
  for (const measure of ['memory_bytes', 'processes', 'open_files', 'cpu_millis'] as const) {
    const least = recipe.capacity[measure];
    const limit = binding.limits[measure];
    if (least === undefined || limit === undefined || least <= limit) continue;
    not(['capacity', measure], ['limits', measure], `the recipe needs ${least}, limits.${measure} grants ${limit}`);
  }
  return faults;
}

/** What the service asks for and the table refuses for the binding's drivers. */
function checkDrivers({ recipe, document }: RecipeDocument, bound: BindingDocument): readonly ConfigFault[] {
  const { service } = recipe;
  const { workload, route } = bound.binding;
  const places = placesOfDrivers(workload.driver, service?.routed === true ? route?.driver : undefined);
  const grant = bound.document.place(['route', 'driver']);
  const byProxy = (feature: Feature, field: string, message: string) =>
    cellFaults(refusedCell(feature, places), document, ['service', field], 'not-admitted', message, grant);
  const proxy = `"${route?.driver}"`;
  const faults: ConfigFault[] = [];
  if (service?.protocol === 'h2c') {
    faults.push(...byProxy('h2c', 'protocol', `the service speaks h2c, and the driver ${proxy} does not`));
  }
  if (service?.socket === true) {
    faults.push(...byProxy('socket', 'socket', `the service has a Unix socket, and ${proxy} needs a port`));
  }
  if (service?.port !== undefined) {
    const message = `${proxy} cannot reach a port inside a container; leave service.port out, and listen on PORT`;
    faults.push(...byProxy('container-port', 'port', message));
  }
  return faults;
}

type Not = (
  path: Path,
  grant: Path,
  message: string,
  code?: ConfigFault['code'],
  remedy?: string,
  facts?: Pick<ConfigFault, 'missingVariable'>,
) => void;

function checkService({ recipe }: RecipeDocument, { binding }: BindingDocument, not: Not): void {
  const { service } = recipe;
  if (service === undefined) return;
  const admitted = (name: string | undefined, at: Path): void => {
    if (name === undefined || own(binding.interpreter, name) !== undefined) return;
    not([...at, 'interpreter'], ['interpreter'], `the binding has no interpreter "${name}"`);
  };
  for (const { at, interpreter, becomes } of programsAsked(recipe)) {
    admitted(interpreter, at);
    admitted(becomes?.interpreter, [...at, 'becomes']);
  }
  checkSealedInterpreter(recipe, binding, not);
  checkBecomes(recipe, binding, not);
  const declared = {
    state: recipe.state?.store ?? [],
    artifacts: recipe.artifact.map((artifact) => artifact.id),
    endpoint: service.protocol !== undefined,
    socket: service.socket === true,
    port: service.port,
    secrets: service.secrets,
  };
  const unset = service.required_environment.filter((name) => own(binding.environment, name) === undefined);
  const values = unset.map((name) => `${name}=VALUE`).join(' ');
  service.required_environment.forEach((name, index) => {
    const value = own(binding.environment, name);
    const path = ['service', 'required_environment', index];
    if (value === undefined) {
      const remedy = `Run idunn env set ${binding.target} ${values} --no-restart. For a password, add --secret.`;
      const message = `[environment] of the binding gives no value to ${name}`;
      not(path, ['environment'], message, 'not-admitted', remedy, { missingVariable: name });
      return;
    }
    for (const slot of slotsOfVariable(value)) {
      const needs = slotNeeds(slot, declared) ?? operatorNeeds(slot, binding.operator_slot);
      if (needs !== null) not(path, ['environment', name], `${name} is bound to slot "${slot}", which needs ${needs}`);
    }
  });
  const operated = (words: typeof service.args, at: Path): void => {
    words.forEach((word, index) => {
      for (const slot of slotsOf(word)) {
        const needs = operatorNeeds(slot, binding.operator_slot);
        const where = typeof word === 'string' ? [...at, index] : [...at, index, 'slot'];
        if (needs !== null) not(where, ['operator_slot'], `slot "${slot}" needs ${needs}`);
      }
    });
  };
  for (const { at, interpreter_args: words = [], args } of programsAsked(recipe)) {
    operated(words, [...at, 'interpreter_args']);
    operated(args, [...at, 'args']);
  }
  if (recipe.health?.kind === 'command') operated(recipe.health.argv, ['health', 'argv']);
  operated(recipe.check?.argv ?? [], ['check', 'argv']);
  service.secrets.forEach((name, index) => {
    if (own(binding.secret, name) !== undefined) return;
    not(['service', 'secrets', index], ['secret'], `the binding has no secret "${name}"`);
  });
}

/** If the interpreter is a pinned input, the recipe must pin it under the id that the binding allows. */
function checkSealedInterpreter(recipe: Recipe, binding: Binding, not: Not): void {
  const name = recipe.service?.interpreter;
  const admitted = name === undefined ? undefined : own(binding.interpreter, name);
  if (name === undefined || admitted?.input === undefined) return;
  const grant = ['interpreter', name, 'input'];
  if (!recipe.external_input.some(({ id }) => id === admitted.input)) {
    not(['service', 'interpreter'], grant, `the recipe has no [[external_input]] with the id "${admitted.input}"`);
  }
  const clash = recipe.artifact.findIndex(({ id }) => id === INTERPRETER_ARTIFACT);
  if (clash === -1) return;
  const message = `the id "${INTERPRETER_ARTIFACT}" is taken by the sealed interpreter`;
  not(['artifact', clash, 'id'], grant, message, 'duplicate-name');
}

/** A start script looks up the program that it execs on the machine, so that must be a host interpreter. */
function checkBecomes(recipe: Recipe, binding: Binding, not: Not): void {
  for (const { at, becomes } of programsAsked(recipe)) {
    const name = becomes?.interpreter;
    if (name === undefined || own(binding.interpreter, name)?.input === undefined) continue;
    const message = `"${name}" is a pinned input, and a start script turns into a program of the machine`;
    not([...at, 'becomes', 'interpreter'], ['interpreter', name, 'input'], message);
  }
}

/**
 * State, endpoint and route must each be both requested and granted, or neither. Silently dropping one would lose
 * writes or traffic.
 */
function checkPlaces(asked: RecipeDocument, bound: BindingDocument, not: Not, faults: ConfigFault[]): void {
  const { recipe } = asked;
  const { binding } = bound;
  const places = [
    { name: 'state', path: ['state'], asks: recipe.state !== undefined, grants: binding.state !== undefined },
    {
      name: 'endpoint',
      path: ['service', 'protocol'],
      asks: recipe.service?.protocol !== undefined,
      grants: binding.endpoint !== undefined,
    },
    {
      name: 'route',
      path: ['service', 'routed'],
      asks: recipe.service?.routed === true,
      grants: binding.route !== undefined,
    },
  ];
  for (const { name, path, asks, grants } of places) {
    if (asks && !grants) not(path, [name], `the recipe asks for ${name}, the binding has no [${name}]`);
    if (grants && !asks) {
      const message = `the binding has [${name}], the recipe asks for none (${path.join('.')})`;
      faults.push(faultAt(bound.document, [name], 'not-requested', message, asked.document.place(path)));
    }
  }
}

/** The route's protocol must match the service's. A stream has no requests that could be held or observed. */
function checkProtocol({ recipe }: RecipeDocument, { binding }: BindingDocument, not: Not): void {
  const asked = recipe.service?.protocol;
  if (recipe.service?.routed !== true || asked === undefined || binding.route === undefined) return;
  const { protocol, driver } = binding.route;
  if (asked === 'h2c' && binding.region !== undefined && rulesOf(binding.route)?.lacksH2cInRegion === true) {
    not(['service', 'protocol'], ['route', 'driver'], `the service speaks h2c, and in a region "${driver}" does not`);
  }
  if (asked === protocol || (asked === 'h2c' && protocol === 'http')) return;
  not(
    ['service', 'protocol'],
    ['route', 'protocol'],
    `the service speaks ${asked}, the binding's route is for ${protocol}`,
  );
}

function operatorNeeds(slot: string, slots: Readonly<Record<string, string>>): string | null {
  const [kind, name = ''] = slot.split(':');
  return kind === 'operator' && own(slots, name) === undefined ? `operator_slot.${name} in the binding` : null;
}

const own = <T>(table: Readonly<Record<string, T>>, key: string): T | undefined =>
  Object.hasOwn(table, key) ? table[key] : undefined;
