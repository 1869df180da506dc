import { isServerKind, type Recipe } from '@idunn/config';
import {
  type AnyProposal,
  declaredFact,
  type Facts,
  forks,
  give,
  type ProposedLaunch,
  readVariables,
} from '@idunn/init';

/** Matches the store's id in a placeholder such as `{state-url:db}`, which stands for a PostgreSQL login. */
const LOGIN_STORE = /(?<=\{state-(?!path)\w+:)[^}]+/g;

/**
 * Extracts the requests of a committed recipe for the binding template. A request that the template cannot grant
 * becomes a fault when recipe and binding are checked together (I11).
 */
export function proposalOf(recipe: Recipe, facts: Facts, guessed: AnyProposal | null): AnyProposal {
  const { target, service, state, health } = recipe;
  const steps = recipe.step.map(({ id, stage, argv: [first = '', ...rest], timeout_ms: timeoutMs }) => ({
    id,
    stage,
    argv: [first, ...rest] as const,
    timeoutMs,
  }));
  const guesses = [declaredFact(`${target} is built and started as its recipe says`, 'the commit has one')];
  const runnerVariables = Object.values(recipe.runner).flatMap(({ environment }) => environment);
  const buildVariables = Object.fromEntries(
    Object.entries(guessed?.buildVariables ?? {}).filter(([name]) => runnerVariables.includes(name)),
  );
  const common = { target, steps, buildVariables, artifacts: [], guesses, doubts: [] };
  if (service === undefined) return { ...common, kind: 'static', fallback: null };

  const programOf = (command: { interpreter?: string | undefined }) => ({
    artifact: '',
    path: null,
    interpreter: command.interpreter ?? null,
  });
  const launch: ProposedLaunch = {
    ...common,
    kind: 'words',
    name: target,
    service: programOf(service),
    args: [],
    variables: [],
    several: null,
    brought: null,
  };

  const stores = (state?.store ?? []).flatMap(({ id, kind, path }) => (isServerKind(kind) ? [] : [{ id, kind, path }]));
  const database = state?.store.find(({ kind }) => isServerKind(kind));
  const guessedService = guessed?.kind === 'static' ? null : guessed;
  const guessedValues = (guessedService?.variables ?? []).map(({ value, ...rest }) => ({
    ...rest,
    value: typeof value === 'string' && database ? value.replaceAll(LOGIN_STORE, database.id) : value,
  }));
  const values = [...give(readVariables(facts), launch, stores).variables, ...guessedValues];
  const variables = service.required_environment.flatMap((name) => values.find((one) => one.name === name) ?? []);

  const migrations = [...recipe.migration, ...(recipe.release_command === undefined ? [] : [recipe.release_command])];
  const isBuilt = typeof service.image === 'object' && 'dockerfile' in service.image;
  const programs = [service, ...(recipe.process ?? [])].flatMap((one) => [one, one.becomes ?? {}]);
  return {
    ...launch,
    ...(migrations.length > 0 && { migrations: 'django' as const }),
    ...(isBuilt && guessedService?.image !== undefined && { image: guessedService.image }),
    target,
    variables,
    asked: [],
    open: service.required_environment
      .filter((name) => !variables.some((one) => one.name === name))
      .map((name) => ({ name, where: 'its recipe requires it' })),
    processes: [...programs, ...(recipe.job ?? []), ...migrations].map((one) => ({
      id: '',
      program: programOf(one),
      args: [],
    })),
    health:
      service.protocol === 'tcp' ? { kind: 'tcp' } : { kind: health?.kind === 'idunn' ? 'idunn' : 'http', path: '/' },
    stores,
    ...(database && { postgres: { id: database.id, overlap: stores.length === 0 && service.protocol !== 'tcp' } }),
    schema: state?.schema ?? '',
    capabilities: recipe.capability,
    singleProcess: guessedService?.singleProcess ?? (!facts.controlGroups && forks(facts) === null),
  };
}
