import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import { type Doubt, isToml, tableText, tomlOrEmpty } from '@idunn/init';
import type { FleetPlacement } from '@idunn/install/setup';
import { replaceFile } from '@idunn/install/system';
import { LETS_ENCRYPT } from '@idunn/kernel';
import { boundTargets } from '../bound.ts';
import type { Environment } from '../edge/environment.ts';
import { agrees } from '../render/confirm.ts';
import { textAt, wholeNamesIn } from './again.ts';

const ACME_TABLE = `${tableText('acme', LETS_ENCRYPT.settings)}# contact = "you@example.org"\n`;

/** Whether fleet.toml has `[acme]`. Also true for invalid TOML, which may contain the table and must not be edited. */
export const namesAuthority = (fleet: string): boolean =>
  !isToml(fleet) || 'acme' in tomlOrEmpty(fleet.replace(/^\uFEFF/, ''));

/**
 * Adds Let's Encrypt to a fleet that has no authority, if the user agrees to its terms. For a fleet that is not written
 * yet, returns the text of fleet.toml. For an existing fleet, edits the file and returns `null`.
 */
export async function withAuthority(
  environment: Environment,
  { directory, text }: FleetPlacement,
  { agreeToTerms, print, json, asks }: Partial<Record<'agreeToTerms' | 'print' | 'json' | 'asks', boolean>>,
): Promise<string | null> {
  const file = join(directory, 'fleet.toml');
  const before = text ?? (await readFile(file, 'utf8'));
  if (namesAuthority(before)) return text;

  const mayAsk = (asks ?? environment.caller !== undefined) && !print && !json;
  const question = `Get certificates from Let’s Encrypt? You then agree to its terms: ${LETS_ENCRYPT.terms}`;
  if (!agreeToTerms && !(mayAsk && (await agrees(environment, question)))) return text;

  if (text !== null) return text + ACME_TABLE;
  if (!print) await replaceFile(file, before + ACME_TABLE, false);
  return null;
}

/** Refuses a host name that another service has. Both bindings would be refused, which would block the live service. */
export async function checkNamesFree(fleet: string, target: string, names: readonly string[]): Promise<Answer<null>> {
  for (const other of ((await boundTargets(fleet)) ?? []).filter((bound) => bound !== target)) {
    const file = join(fleet, 'bindings', `${other}.toml`);
    const takenName = wholeNamesIn((await textAt(file)) ?? '').find((name) => names.includes(name.toLowerCase()));
    if (takenName === undefined) continue;
    const remedy = `Choose another name, share this one with --prefix, or take it out of ${file}.`;
    return declined('init-exists', `${other} already serves ${takenName}; nothing was written`, remedy);
  }
  return answered(null);
}

export const loopbackDoubt = (port: number): Doubt => ({
  what: `only the server itself can reach it, at 127.0.0.1:${port}`,
  remedy: 'For visitors, run idunn domain add NAME.',
});

/** Lower ports need a privilege. */
export const FIRST_OPEN_PORT = 1_024;

export const movedDoubt = (published: number, port: number): Doubt => ({
  what: `it is served at 127.0.0.1:${port}, and no longer on port ${published}`,
  remedy: 'Correct the variables that hold its address, or run idunn domain add NAME.',
});

/** Lists what the user must still do to get a certificate. Only a person can agree to an authority's terms. */
export function domainDoubts(domains: readonly string[], lacksAuthority: boolean, fleet: string): readonly Doubt[] {
  if (domains.length === 0) return [];
  const authority = {
    what: `${join(fleet, 'fleet.toml')} names no certificate authority yet`,
    remedy:
      `If you agree to ${LETS_ENCRYPT.terms}, repeat init with --agree-to-terms, ` +
      `or add this:${ACME_TABLE.trimEnd()}`,
  };
  const records = {
    what: `the authority must reach the server as ${domains.join(' and ')}`,
    remedy: 'Point an A record of each name to it, and open ports 80 and 443.',
  };
  return lacksAuthority ? [authority, records] : [records];
}
