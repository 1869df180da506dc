import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { MigrationGrant } from '@idunn/authority';
import { messageOf, type Outcome } from '@idunn/kernel';
import { makeDirectory, placePrivate, readOwnIfThere, unlinkIfThere } from '@idunn/system/files';
import { bounded } from '../copy/findings.ts';
import type { ServerMigration } from '../store/server-port.ts';
import { type Catalog, catalogSchema } from './catalog.ts';
import { compareCatalogs } from './compare.ts';

interface MigrationLogin extends Pick<ServerMigration, 'url' | 'open' | 'lockOut'> {
  catalog(): Promise<Outcome<Catalog>>;
  /** What else to say of a failed run. */
  advice?(output: string): Promise<readonly string[]>;
}

const unread = (because: string): string => `Idunn cannot tell what it changed in the database: ${because}`;

/** Notes the catalog before a migration, to say later what a failed one has left. */
export function liveMigrationOf(grant: MigrationGrant, directory: string, login: MigrationLogin): ServerMigration {
  // This file exists from before the login is opened until the run's end is recorded.
  const file = join(directory, `${grant.plan.target}.catalog`);
  async function remains(): Promise<string> {
    const noted = readOwnIfThere(file);
    if (!noted) return unread('its earlier schema is lost.');
    const now = await login.catalog();
    if (!now.ok) return unread(now.refusal.reason);
    const { changes } = compareCatalogs(catalogSchema.parse(JSON.parse(noted)), now.value);
    if (changes.length > 0) return `It had already committed these changes: ${bounded(changes).join('; ')}.`;
    // Where an undo may follow, the refusal says what became of the rows.
    return `It left the schema unchanged${grant.overlap || grant.withoutBackup ? ', but may have changed rows' : ''}.`;
  }
  return {
    url: () => login.url(),
    async open() {
      const catalog = await login.catalog();
      if (!catalog.ok) return catalog;
      await makeDirectory(directory);
      await placePrivate(file, JSON.stringify(catalog.value));
      return login.open();
    },
    mayBeOpen: () => existsSync(file),
    lockOut: () => login.lockOut(),
    async explain(end) {
      if (end.outcome === 'succeeded') return end;
      const left = await remains().catch((error: unknown) => unread(`${messageOf(error)}.`));
      const advice = await login.advice?.(end.detail).catch(() => []);
      return { ...end, detail: [end.detail, left, ...(advice ?? [])].join('\n') };
    },
    forget: () => unlinkIfThere(file),
  };
}
