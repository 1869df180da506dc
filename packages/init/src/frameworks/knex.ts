import { firstTracked, textOf } from '../facts.ts';
import { dependsOn } from '../guess/manifest.ts';
import { findDatabase } from '../postgres/database.ts';
import type { Framework } from './framework.ts';

const CONFIGS = ['js', 'cjs', 'mjs', 'ts'].map((ending) => `knexfile.${ending}`);

export const knex: Framework = {
  name: 'knex',
  language: 'node',
  detect: (facts) => (firstTracked(facts, CONFIGS) === null ? null : dependsOn(facts, 'knex')),
  settings(facts, wishes) {
    const migration = facts.tracked.find((path) => /(?:^|\/)migrations\/[^/]+\.[cm]?[jt]s$/.test(path));
    if (migration === undefined || (!wishes.hasServer && findDatabase(facts, wishes) === null)) return {};
    const file = firstTracked(facts, CONFIGS) ?? '';
    // A knexfile without a connection can only create migration files, so it gives no release command.
    if (!/\b(?:client|connection|production|require|from)\b/.test(textOf(facts, file) ?? 'client')) return {};
    const argv = ['node', 'node_modules/knex/bin/cli.js', 'migrate:latest', '--knexfile', file, '--env', 'production'];
    return {
      releaseCommand: { argv, because: `${migration} is committed` },
      keepsDevelopmentPackages: file.endsWith('.ts'),
    };
  },
};
