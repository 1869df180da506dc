// Writes a form of the dashboard into the binding's text. A key whose value is unchanged is not rewritten. Pure.
import type { ChangeSettingsRequest } from '@idunn/client';
import { type Binding, type BindingDocument, parseBinding } from '@idunn/config';
import { tomlOf, withoutTable, withoutTopLevel, withSetting, withTopLevel } from '@idunn/config/toml';
import { changedText, HUNG_AFTER_MS } from '../project-binding/text.ts';
import { settingOf } from '../variables/settings.ts';
import { canaryPolicyOf } from './canary.ts';
import { changedReplicas } from './replicas.ts';
import { changedKeys } from './save.ts';

type Request = Omit<ChangeSettingsRequest, 'digest'>;
/** `undefined` and `null` remove a key. */
type Keys = Readonly<Record<string, unknown>>;

export const plainVariables = (environment: Binding['environment']): Record<string, string> =>
  Object.fromEntries(
    Object.entries(environment).flatMap(([name, bound]) => {
      const setting = settingOf(bound);
      return setting?.kind === 'text' ? [[name, setting.value] as const] : [];
    }),
  );

const nonEmpty = <T extends object>(items: T): T | undefined => (Object.keys(items).length > 0 ? items : undefined);

export function editedText(bound: BindingDocument, request: Request): string {
  const { binding, document } = bound;
  const { deployOnPush, previews, limits, replicas, canary, healthPath, backups, compress } = request;
  let text = binding.compose && healthPath ? changedText(bound, { health: healthPath }, undefined) : document.text;
  function set(table: string, keys: Keys): void {
    for (const [key, value = null] of Object.entries(keys)) {
      const before: unknown = Object(document.value[table])[key] ?? null;
      if (changedKeys({ value: before }, { value }).length === 0) continue;
      text = withSetting(text, table, key, value === null ? null : tomlOf(value));
    }
  }

  if (deployOnPush === true) set('source', { deploy_on_push: true });
  if (deployOnPush === false) set('source', { deploy_on_push: null, poll: null });
  if (previews === null) text = withoutTable(text, 'previews');
  if (previews) set('previews', previewKeys(bound, previews));
  if (limits && binding.compose) set('compose', { limits: containerLimits(limits) });
  else if (limits) set('limits', { memory_bytes: limits[0]?.memoryBytes, cpu_millis: limits[0]?.cpuMillis });
  if (replicas) set('compose', { replicas: changedReplicas(binding, replicas) });
  if (canary === null) text = withoutTopLevel(text, 'policy');
  if (canary && binding.policy === undefined)
    text = withTopLevel(text, 'policy', tomlOf(canaryPolicyOf(binding.target)));
  if (healthPath !== undefined && !binding.compose) {
    if (healthPath) set('health', { path: healthPath });
    else text = withoutTable(text, 'health');
  } else if (healthPath === null && binding.compose?.health !== undefined) {
    set('compose', { health: null });
    // This timeout was written with the health path, so remove both. Otherwise an error on `/`, the default path, would
    // restart the project's databases.
    if (binding.continuity.failed_after_ms === HUNG_AFTER_MS) set('continuity', { failed_after_ms: null });
  }

  if (backups) {
    const zone = backups.cron === null || backups.timeZone === 'UTC' ? null : backups.timeZone;
    set('state', { backup_schedule: backups.cron, backup_time_zone: zone, backup_keep: backups.keep });
    // Without a schedule, `backup_keep` is valid only for a service whose deployments take backups.
    if (backups.cron === null && !parseBinding(text, document.file).ok)
      text = withSetting(text, 'state', 'backup_keep', null);
  }
  if (compress !== undefined) set('route', { compress: compress || null });
  return text;
}

function containerLimits(limits: NonNullable<Request['limits']>): Keys | undefined {
  const entries = limits.flatMap(({ container, memoryBytes, cpuMillis }) => {
    const keys = {
      ...(memoryBytes !== null && { memory_bytes: memoryBytes }),
      ...(cpuMillis !== null && { cpu_millis: cpuMillis }),
    };
    return nonEmpty(keys) ? [[container ?? '', keys] as const] : [];
  });
  return nonEmpty(Object.fromEntries(entries));
}

function previewKeys({ binding, document }: BindingDocument, form: NonNullable<Request['previews']>): Keys {
  const written: Keys = Object(document.value['previews'])['environment'] ?? {};
  const plain = plainVariables(binding.previews?.environment ?? {});
  // The form shows only plain text variables, so the others stay as they are written.
  const notInForm = Object.entries(written).filter(([name]) => !Object.hasOwn(plain, name));
  const fromForm = Object.entries(form.variables).map(
    ([name, text]) => [name, plain[name] === text ? written[name] : { text, always: true }] as const,
  );
  return {
    domain: form.domain,
    same_site: form.sameSite || null,
    branches: nonEmpty(form.branches),
    ...(form.max !== binding.previews?.max && { max: form.max }),
    ...(form.data !== (binding.previews?.data ?? 'empty') && { data: form.data }),
    seed: nonEmpty(form.seed),
    scrub: form.scrub && nonEmpty(form.scrub),
    neutralise: nonEmpty(form.neutralise),
    uploads: form.uploads || null,
    environment: nonEmpty(Object.fromEntries([...notInForm, ...fromForm])),
  };
}
