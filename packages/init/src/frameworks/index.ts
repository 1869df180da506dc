import type { Facts } from '../facts.ts';
import { declaredFact, type Wishes } from '../model.ts';
import { findDatabase } from '../postgres/database.ts';
import { alembic } from './alembic.ts';
import { astro } from './astro.ts';
import { django } from './django/django.ts';
import { drizzle } from './drizzle.ts';
import { fastApi } from './fastapi.ts';
import { flask } from './flask.ts';
import type { Framework, FrameworkSettings } from './framework.ts';
import { knex } from './knex.ts';
import { next } from './next.ts';
import { nuxt } from './nuxt.ts';
import { pocketBase } from './pocketbase.ts';
import { prisma } from './prisma.ts';
import { rails } from './rails/rails.ts';
import { springBoot } from './spring-boot/spring-boot.ts';
import { svelteKit } from './sveltekit.ts';

/** If two frameworks disagree, the earlier one wins. Node's come last, because Node may only build the assets. */
export const FRAMEWORKS: readonly Framework[] = [
  django,
  fastApi,
  flask,
  alembic,
  rails,
  springBoot,
  pocketBase,
  astro,
  next,
  nuxt,
  svelteKit,
  drizzle,
  prisma,
  knex,
];

export const frameworksOf = (facts: Facts): readonly Framework[] =>
  FRAMEWORKS.filter((framework) => framework.detect(facts) !== null);

export type MergedSettings = Required<Omit<FrameworkSettings, 'health' | 'releaseCommand'>> & {
  readonly health: FrameworkSettings['health'] | undefined;
  readonly releaseCommand: FrameworkSettings['releaseCommand'] | undefined;
  /** A framework serves HTTP at the port that it is given. */
  readonly serves: boolean;
};

export function settingsOf(frameworks: readonly Framework[], facts: Facts, wishes: Wishes): MergedSettings {
  const parts = frameworks.map((framework) => framework.settings(facts, wishes));
  // A framework's `null` rules PostgreSQL out. The general search runs only if all leave it `undefined`.
  const { postgres = findDatabase(facts, wishes) } = parts.find((part) => part.postgres !== undefined) ?? {};
  return {
    postgres,
    variables: parts.flatMap((part) => part.variables ?? []),
    generatedSecrets: parts.flatMap((part) => part.generatedSecrets ?? []),
    asked: parts.flatMap((part) => part.asked ?? []),
    buildVariables: Object.fromEntries(parts.toReversed().flatMap((part) => Object.entries(part.buildVariables ?? {}))),
    steps: parts.flatMap((part) => part.steps ?? []),
    keepsDevelopmentPackages: parts.some((part) => part.keepsDevelopmentPackages === true),
    health: parts.find((part) => part.health !== undefined)?.health,
    releaseCommand: parts.find((part) => part.releaseCommand !== undefined)?.releaseCommand,
    scratch: [...new Set(parts.flatMap((part) => part.scratch ?? []))],
    buildCaches: parts.flatMap((part) => part.buildCaches ?? []),
    stores: parts.flatMap((part) => part.stores ?? []),
    knowsState: parts.some((part) => part.knowsState === true),
    serves: frameworks.some((framework) => framework.starts !== undefined),
    guesses: [
      ...frameworks.map(({ name, detect }) => declaredFact(`it uses ${name}`, detect(facts) ?? '')),
      ...parts.flatMap((part) => part.guesses ?? []),
    ],
    doubts: parts.flatMap((part) => part.doubts ?? []),
  };
}
