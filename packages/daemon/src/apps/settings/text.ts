// Writes a form of the dashboard into the binding's text. A key whose value is unchanged is not rewritten. Pure.
import type { ChangeSettingsRequest } from '@idunn/client';
import { type Binding, type BindingDocument, parseBinding, withCanaries } from '@idunn/config';
import { withoutTable, withSetting } from '@idunn/config/toml';
import { changedReplicas } from '../../projects/replicas.ts';
import { settingOf } from '../variables/settings.ts';
import { nonEmpty, type TableKeys, withKeys } from './keys.ts';
import { runtimeSettingsOf } from './runtime.ts';

type Request = Omit<ChangeSettingsRequest, 'digest'>;

export const plainVariables = (environment: Binding['environment']): Record<string, string> =>
  Object.fromEntries(
    Object.entries(environment).flatMap(([name, bound]) => {
      const setting = settingOf(bound);
      return setting?.kind === 'text' ? [[name, setting.value] as const] : [];
    }),
  );

export function editedText(bound: BindingDocument, request: Request): string {
  const { binding, document } = bound;
  const { deployOnPush, previews, limits, replicas, canary, healthPath, backups, compress } = request;
  const runtime = runtimeSettingsOf(binding);
  let text = healthPath === undefined ? document.text : runtime.withHealthPath(bound, healthPath);
  function set(table: string, keys: TableKeys): void {
    text = withKeys(text, document, table, keys);
  }

  if (deployOnPush === true) set('source', { deploy_on_push: true });
  if (deployOnPush === false) set('source', { deploy_on_push: null, poll: null });
  if (request.watchPaths) set('source', { watch_paths: nonEmpty(request.watchPaths) });
  if (previews === null) text = withoutTable(text, 'previews');
  if (previews) set('previews', previewKeys(bound, previews));
  if (limits) set(...runtime.limitKeys(limits));
  if (replicas) set('compose', { replicas: changedReplicas(binding, replicas) });
  if (canary !== undefined) text = withCanaries(text, binding, canary !== null);

  if (backups) {
    const zone = backups.cron === null || backups.timeZone === 'UTC' ? null : backups.timeZone;
    set('state', { backup_schedule: backups.cron ?? false, backup_time_zone: zone, backup_keep: backups.keep });
    // Without a schedule, `backup_keep` is valid only for a service whose deployments take backups.
    if (backups.cron === null && !parseBinding(text, document.file).ok)
      text = withSetting(text, 'state', 'backup_keep', null);
  }
  if (compress !== undefined) set('route', { compress: compress || null });
  return text;
}

function previewKeys({ binding, document }: BindingDocument, form: NonNullable<Request['previews']>): TableKeys {
  const written: TableKeys = Object(document.value['previews'])['environment'] ?? {};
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
