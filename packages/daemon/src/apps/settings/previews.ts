// Checks a change of the preview settings before it is saved.

import { isDeepStrictEqual } from 'node:util';
import type { ChangeSettingsRequest } from '@idunn/client';
import { type Binding, fleetOn } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { ensureAuthority } from '../domains/authority.ts';
import { dnsChecker } from '../domains/list.ts';
import { addressOf, whyCaughtByOther, whySameSite } from '../previews/address.ts';
import { lockedRefusal, whyReadAtLaunch } from '../variables/locks.ts';
import type { SettingsDeps } from './save.ts';
import { hasServerAccess } from './sections.ts';
import { plainVariables } from './text.ts';

/**
 * Whether a change adds a scrub that the dashboard may not set. A scrub runs with production's rights, so an app with
 * access to the server may get no new one. Outside a Compose project new SQL is always unsafe, because Idunn itself
 * runs it, and SQL can open files.
 */
export function bringsUnsafeScrub(before: Binding, { previews, compose }: Binding, isRootDaemon: boolean): boolean {
  const oldSql = before.previews?.neutralise.map(({ statement }) => statement) ?? [];
  const hasNewSql = previews?.neutralise.some(({ statement }) => !oldSql.includes(statement)) === true;
  const hasNewCommand = Array.isArray(previews?.scrub) && !isDeepStrictEqual(previews?.scrub, before.previews?.scrub);
  return hasServerAccess(before, isRootDaemon) ? hasNewSql || hasNewCommand : hasNewSql && compose === undefined;
}

/**
 * Refuses settings with which the first preview would be refused, and returns notes on DNS. It also sets up a
 * certificate authority if the previews need one, except in a dry run.
 */
export async function preparePreviews(
  deps: SettingsDeps,
  before: Binding,
  binding: Binding,
  { previews: form, dryRun, agreeToTerms }: ChangeSettingsRequest,
): Promise<Outcome<readonly string[]>> {
  const { previews } = binding;
  if (!form || previews === undefined) return ok([]);

  const oldVariables = plainVariables(before.previews?.environment ?? {});
  const changed = Object.entries(form.variables).filter(([name, value]) => oldVariables[name] !== value);
  const locked = lockedRefusal(changed.map(([name, value]) => [name, whyReadAtLaunch(name, value)]));
  if (locked !== null) return locked;

  const { fleet, machine } = deps.context;
  if (bringsUnsafeScrub(before, binding, machine.account.root)) {
    const remedy = `Set it with \`idunn edit ${binding.target}\`.`;
    return refused(refusal('role-insufficient', 'This app’s scrub could reach the server’s files.', { remedy }));
  }

  const sameSite = whySameSite(fleet.last.fleet, previews);
  if (sameSite !== null) return refused({ ...sameSite, remedy: 'Use another domain, or tick “I trust every branch”.' });
  const address = addressOf(binding, previews);
  const why =
    whyCaughtByOther(fleetOn(fleet.last.fleet, machine.name), address) ?? (await deps.hosts.local.whyNotIsolated());
  if (why !== null) return refused(why);

  if (address.tls === undefined) return ok([]);
  if ('acme' in address.tls && dryRun !== true) {
    const authority = await ensureAuthority(fleet, agreeToTerms === true);
    if (!authority.ok) return authority;
  }
  const { record, check } = await dnsChecker(deps, binding);
  const { verdict } = await check(`${binding.target}-branch.${previews.domain}`);
  const name = `*.${previews.domain}`;
  return ok([verdict === 'here' ? `In DNS, ${name} leads to this server.` : `In DNS, ${name} needs ${record}.`]);
}
