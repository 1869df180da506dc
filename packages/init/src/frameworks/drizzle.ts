import { firstTracked } from '../facts.ts';
import { dependsOn } from '../guess/manifest.ts';
import { configText } from '../guess/site-builders.ts';
import { sqliteFile } from '../guess/sqlite-file.ts';
import type { Doubt } from '../model.ts';
import { databaseAt } from '../postgres/database.ts';
import type { Framework } from './framework.ts';

const CONFIGS = ['ts', 'js', 'mjs', 'cjs'].map((ending) => `drizzle.config.${ending}`);
const URL = /\burl\s*:\s*(?:(?:process\.)?env\.(\w+)!?(?:\s*(?:\?\?|\|\|)\s*)?)?(?:["'`]([^"'`$]+)["'`])?/;

export const drizzle: Framework = {
  name: 'Drizzle',
  language: 'node',
  detect: (facts) => (firstTracked(facts, CONFIGS) === null ? null : dependsOn(facts, 'drizzle-kit')),
  settings(facts, wishes) {
    const file = firstTracked(facts, CONFIGS) ?? '';
    const config = configText(facts, file);
    const dialect = /\bdialect\s*:\s*["'](\w+)["']/.exec(config)?.[1];
    const [, variable, literal] = URL.exec(config) ?? [];
    // libSQL takes only a URL; the other drivers take only a path.
    const prefix = dependsOn(facts, '@libsql/client') === null ? '' : 'file:';
    const isServer = dialect === 'postgresql' && !/\bdriver\s*:/.test(config) && (variable !== undefined || !literal);
    const server = isServer ? databaseAt(facts, [variable], file, wishes) : null;
    const database = dialect === 'sqlite' ? sqliteFile({ variable, literal, prefix, where: file }) : server;
    if (database === null && !wishes.hasServer) return { postgres: null, doubts: [unknownDatabase(file, dialect)] };
    const out = /\bout\s*:\s*["'](?:\.\/)?([^"']+?)\/?["']/.exec(config)?.[1] ?? 'drizzle';
    if (!facts.tracked.some((path) => path.startsWith(`${out}/`)))
      return { postgres: null, ...database, doubts: [noMigrations(out)] };
    const argv = ['node', 'node_modules/drizzle-kit/bin.cjs', 'migrate'];
    return { postgres: null, ...database, releaseCommand: { argv, because: `${out}/ holds migrations of Drizzle` } };
  },
};

const unknownDatabase = (file: string, dialect = 'unknown'): Doubt => ({
  what: `${file} does not show where its database is (its dialect is ${dialect})`,
  remedy: 'Unless the recipe has a store and a release command for it, run drizzle-kit migrate in scripts.start.',
});

const noMigrations = (out: string): Doubt => ({
  what: `${out}/ holds no migration, so nothing creates the tables`,
  remedy: 'Run drizzle-kit generate, commit its files, and run idunn init again.',
});
