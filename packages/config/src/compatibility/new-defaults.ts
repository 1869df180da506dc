// Names the defaults that versions up to 0.3.0 gave only to new services, for a service that gets them by an upgrade.
import type { BindingDocument } from '../binding/parse.ts';
import { isDefault } from '../document/document.ts';

/** Whether the setting is a default that 0.3.0 did not give. It gave them to a binding with the line `defaults`. */
const isGained = ({ binding, document }: BindingDocument, ...path: readonly string[]): boolean =>
  binding.defaults === undefined && isDefault(document, path);

export function gainedDefaults(bound: BindingDocument): readonly (string | false)[] {
  const { route, staging_of: production, part_of: app, guard_production: guard } = bound.binding;
  return [
    isGained(bound, 'state', 'backup_schedule') &&
      'It is backed up at once and then every day, and the last 7 backups are kept. On an agent, that needs the ' +
        'power backups. state.backup_schedule = false ends that.',
    route?.driver === 'router' &&
      route.protocol === 'http' &&
      route.real_ip === undefined &&
      'The router sets X-Real-IP, so that no visitor can forge it. If a proxy of yours sets it, have that send ' +
        'X-Forwarded-For too, and name it in route.trusted_proxies.',
    isGained(bound, 'rehearsal', 'replay') &&
      'A page that fails on the copy stops the deployment, unless rehearsal.replay = "warn".',
    isGained(bound, 'watch', 'roll_back') &&
      'If errors rise after a deployment, Idunn rolls it back, unless watch.roll_back = false.',
    production !== undefined &&
      app === undefined &&
      guard === undefined &&
      `A promotion to ${production} needs --allow-guarded and IDUNN_ALLOW_GUARDED=1, unless guard_production = false.`,
    isGained(bound, 'route', 'trusted_proxies') &&
      'From its next deployment, the router no longer believes the X-Forwarded-* headers of programs on its machine. ' +
        'Behind a proxy there, set route.trusted_proxies = ["127.0.0.1", "::1"] first.',
    isGained(bound, 'continuity', 'failed_after_ms') &&
      'From its next deployment, it is restarted a minute after it hangs, unless continuity.failed_after_ms = false.',
    isGained(bound, 'state', 'require_undo') &&
      'A migration that Idunn could not undo is refused, unless state.require_undo = false.',
    isGained(bound, 'state', 'backup_in_parts') &&
      'The backup of a deployment may be a directory that shares unchanged files, unless state.backup_in_parts = false.',
  ];
}

/** What a service loses if its fleet goes back to a version up to 0.3.0. */
export const lostDefaults = (bound: BindingDocument): readonly string[] =>
  isGained(bound, 'state', 'backup_schedule')
    ? ['The older version takes no daily backups of it, unless you write backup_schedule = "0 3 * * *" under [state].']
    : [];
