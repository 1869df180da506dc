import assert from 'node:assert/strict';
import { type BindingDocument, type Plan, parseBinding } from '@idunn/config';
import { commitOf, GATED, planFor, sealedFor, type TargetShape, type World } from '@idunn/simulator/testing';
import type { Sequence, Store } from '../sequence.ts';
import { type Code, VARIABLE } from '../server.ts';

export const SERVICE = 'app';
const RETAINED_RELEASES = 5;

const MIGRATING: TargetShape = { ...GATED, migration: { everyRelease: true } };
export const SHAPES: Readonly<Record<Store, TargetShape>> = {
  sqlite: MIGRATING,
  postgres: { ...GATED, postgres: { overlap: true, releaseCommand: true, requiresUndo: true } },
  mysql: MIGRATING,
  compose: { ...GATED, project: {} },
};
const MYSQL = { id: 'db', secret: { name: 'mysql', file: '/secrets/mysql' }, variables: {} } as const;

/** The lines about the watch and the replay are those that `init` writes. */
function bindingWith(value: string | null): BindingDocument {
  const text = `schema = "idunn.binding/v1"
target = "${SERVICE}"
source = { origin = "/repository", ref = "refs/heads/main", minimum_revision = "${'1'.repeat(40)}" }
watch = { roll_back = true }
rehearsal = { replay = "stop", compare = "stop" }
[environment]
${value === null ? '' : `${VARIABLE} = { text = "${value}", always = true }`}`;
  const parsed = parseBinding(text, `/bindings/${SERVICE}.toml`);
  return parsed.ok ? parsed.value : assert.fail(parsed.refusal.reason);
}

export function variableOf({ launch }: Plan): string | null {
  const value = launch.environment[VARIABLE];
  return value !== undefined && 'literal' in value ? value.literal : null;
}

/** The app's repository and binding, and the plans that they give. */
export class Sources {
  binding = bindingWith(null);
  variable: string | null = null;
  /** By activation. */
  readonly launched = new Map<string, Plan>();
  readonly #world: World;
  readonly #sequence: Sequence;
  readonly #commits = new Map<string, Code>();
  #head = '';

  constructor(world: World, sequence: Sequence) {
    this.#world = world;
    this.#sequence = sequence;
  }

  commit(code: Code): void {
    const ref = `${code.bug === 'start' ? 'exits-at-start' : 'good'}/${code.version}`;
    this.#head = commitOf(SERVICE, ref);
    this.#commits.set(this.#head, { ...code, refusesNewerData: this.#sequence.seed % 2 === 0 });
    this.#world.refs.set(this.#head, ref);
  }

  setVariable(value: string | null): void {
    this.variable = value;
    this.binding = bindingWith(value);
  }

  /** The variable is all that a daemon changes in the binding. */
  takeVariableOf(text: string): void {
    this.setVariable(new RegExp(`^${VARIABLE} = .*?"(.*?)"`, 'm').exec(text)?.[1] ?? null);
  }

  codeOf({ source }: Plan): Code {
    return this.#commits.get(source.commit) ?? assert.fail(`no commit is ${source.commit}`);
  }

  planOf(commit = this.#head): Plan {
    const { store, skipsIfUnchanged } = this.#sequence;
    const ref = this.#world.refs.get(commit) ?? assert.fail(`no commit is ${commit}`);
    const { state, launch, transition, ...rest } = planFor(SERVICE, ref, SHAPES[store], 'events-v1');
    assert.ok(state && transition);
    const skips = skipsIfUnchanged && store !== 'mysql' && { skipsIfUnchanged };
    const plan: Plan = {
      ...rest,
      bindingDigest: this.binding.digest,
      retainReleases: RETAINED_RELEASES,
      launch: { ...launch, environment: this.variable === null ? {} : { [VARIABLE]: { literal: this.variable } } },
      state: store === 'mysql' ? { ...state, mysql: MYSQL } : state,
      transition: store === 'compose' ? transition : { ...transition, releaseCommand: true, ...skips },
    };
    // A commit has one release for each value of the variable, and the world must find them all.
    for (const key of [commit, sealedFor(plan).release]) this.#world.plans.set(key, plan);
    return plan;
  }
}
