import type { ProposedProcess } from '../model.ts';

/** Matches a known launcher and directories before a tool's name. The app's own wrapper scripts do not match. */
const LAUNCHER = /^(?:(?:python[\d.]*(?: -m)?|-m|node|npx|ruby|uv run|poetry run|bundle exec) )*(?:\S*?\/)??/;
/** Commands that apply pending migrations and do nothing else. */
const MIGRATORS = [
  /manage\.py migrate(?: --no-?input)?/,
  /(?:rails|rake) db:(?:prepare|migrate)/,
  /prisma(?:\/build\/index\.js)? migrate deploy/,
  /knex(?:\/bin\/cli\.js)? migrate:latest(?: --(?:knexfile|env) \S+)*/,
  /drizzle-kit(?:\/bin\.cjs)? migrate/,
  /alembic upgrade heads?/,
  /flask(?: --app \S+)? db upgrade/,
].map(({ source }) => new RegExp(`${LAUNCHER.source}${source}$`));

/**
 * Whether a release command runs only a migration tool. If so, its effect on a copy predicts its effect on the live
 * data. A script or an entrypoint gives no such assurance: it may clear a cache, or load rows that depend on the time.
 */
export function onlyMigrates({ program, args, usesEntrypoint }: Omit<ProposedProcess, 'id'>): boolean {
  const words = [...(program.interpreterArgs ?? []), program.module ?? program.path ?? '', ...args];
  if (usesEntrypoint === true || words.some((word) => typeof word !== 'string' || /[\s&;|]/.test(word))) return false;
  const command = words
    .filter((word) => typeof word === 'string')
    .join(' ')
    .trim();
  return MIGRATORS.some((migrator) => migrator.test(command));
}
