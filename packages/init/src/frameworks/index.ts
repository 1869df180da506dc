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

/**
 * If two disagree, the earlier wins. Frameworks of other languages precede Node's, which may only be building assets.
 */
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
  FRAMEWORKS.filter((one) => one.detect(facts) !== null);

export type MergedSettings = Required<Omit<FrameworkSettings, 'health' | 'releaseCommand'>> & {
  readonly health: FrameworkSettings['health'] | undefined;
  readonly releaseCommand: FrameworkSettings['releaseCommand'] | undefined;
  /** A framework serves HTTP at the port that it is given. */
  readonly serves: boolean;
};

export function settingsOf(frameworks: readonly Framework[], facts: Facts, wishes: Wishes): MergedSettings {
  const all = frameworks.map((one) => one.settings(facts, wishes));
  const { postgres = findDatabase(facts, wishes) } = all.find((one) => one.postgres !== undefined) ?? {};
  return {
    postgres,
    variables: all.flatMap((one) => one.variables ?? []),
    generatedSecrets: all.flatMap((one) => one.generatedSecrets ?? []),
    asked: all.flatMap((one) => one.asked ?? []),
    buildVariables: Object.fromEntries(all.toReversed().flatMap((one) => Object.entries(one.buildVariables ?? {}))),
    steps: all.flatMap((one) => one.steps ?? []),
    keepsDevelopmentPackages: all.some((one) => one.keepsDevelopmentPackages === true),
    health: all.find((one) => one.health !== undefined)?.health,
    releaseCommand: all.find((one) => one.releaseCommand !== undefined)?.releaseCommand,
    scratch: [...new Set(all.flatMap((one) => one.scratch ?? []))],
    buildCaches: all.flatMap((one) => one.buildCaches ?? []),
    stores: all.flatMap((one) => one.stores ?? []),
    knowsState: all.some((one) => one.knowsState === true),
    serves: frameworks.some((one) => one.starts !== undefined),
    guesses: [
      ...frameworks.map(({ name, detect }) => declaredFact(`it uses ${name}`, detect(facts) ?? '')),
      ...all.flatMap((one) => one.guesses ?? []),
    ],
    doubts: all.flatMap((one) => one.doubts ?? []),
  };
}
