import type { DoctorCheck } from '@idunn/client';
import {
  forbiddenPort,
  lookAtSetup,
  PORTS,
  placeSetup,
  type SetupFacts,
  stampOf,
  unitText,
  wantedAccounts,
} from '@idunn/install/setup';
import { installedUnit, journalctl, systemctl, systemdRuns } from '@idunn/install/system';
import type { Context } from '../context.ts';
import { bad, good, note, unknown } from './check.ts';

const SETUP = 'Run idunn setup.';

/** Checks whether the fleet starts again after a reboot. */
export async function setupChecks({ environment, located }: Context): Promise<readonly DoctorCheck[]> {
  if ((await installedUnit(environment, located.directory)) === null) {
    if ((await installedUnit({ ...environment, root: true }, located.directory)) !== null) {
      return [unknown('unit', 'root runs this fleet, so only sudo idunn doctor can check it')];
    }
    const remedy = (await systemdRuns()) ? SETUP : 'Have this machine’s init system run idunn daemon.';
    return [note('start at boot', 'no unit of idunn setup starts the daemon after a reboot', remedy)];
  }
  const place = await placeSetup(environment, located.directory);
  const facts = place.ok ? await lookAtSetup(environment, place.value) : place;
  return facts.ok ? judgeSetup(facts.value) : [unknown('unit', facts.refusal.reason)];
}

export function judgeSetup(facts: SetupFacts): readonly DoctorCheck[] {
  const managerChecks = facts.unit.manager === 'system' ? [accounts(facts)] : [linger(facts), ports(facts)];
  const { state, unit } = facts;
  if (state === null)
    return [bad('unit', `the systemd of ${facts.user.name} does not answer`, SETUP), ...managerChecks];
  const enabled = state.enabled
    ? good('start at boot', `${unit.name} is enabled`)
    : bad('start at boot', `${unit.name} is not enabled`, SETUP);
  return [unitFile(facts), enabled, active(facts), ...managerChecks];
}

function unitFile(facts: SetupFacts): DoctorCheck {
  const { unit, state, written, command, paths } = facts;
  if (!paths.has(command)) return bad('unit', `${unit.name} starts ${command}, which is missing`, SETUP);
  if (written !== unitText(facts)) return bad('unit', `${unit.file} is not what this version writes`, SETUP);
  if (state?.stale === true) return bad('unit', `systemd has not read the last change of ${unit.name}`, SETUP);
  if (state?.killMode === 'process') return good('unit', `${unit.file} is current`);
  const remedy = `Take KillMode out of the drop-in that ${systemctl(unit, 'cat', unit.name).join(' ')} shows.`;
  return bad('unit', `with KillMode=${state?.killMode}, a stop of ${unit.name} may end more than the daemon`, remedy);
}

function active(facts: SetupFacts): DoctorCheck {
  const { unit, state, daemon } = facts;
  const check = 'daemon under systemd';
  if (daemon !== null && daemon.pid !== state?.pid) {
    return bad(check, `the daemon, pid ${daemon.pid}, runs outside ${unit.name}: nothing restarts it`, SETUP);
  }
  if (state?.active !== 'active') {
    const remedy = `Run idunn daemon --detach. If that fails, see ${journalctl(unit).join(' ')}.`;
    return bad(check, `${unit.name} is ${state?.active}`, remedy);
  }
  return state.stamp === stampOf(facts)
    ? good(check, `${unit.name} is active, pid ${state.pid}`)
    : note(check, `pid ${state.pid} was started from an earlier text of ${unit.name}`, SETUP);
}

function accounts({ bindings, accounts: existing }: SetupFacts): DoctorCheck {
  const names = wantedAccounts(bindings).map(({ name }) => name);
  const missing = names.filter((name) => !existing.has(name));
  return missing.length === 0
    ? good('users', `all ${names.length} that Idunn and the bindings need exist`)
    : bad('users', `missing: ${missing.join(', ')}`, SETUP);
}

const linger = ({ user, lingers }: SetupFacts): DoctorCheck =>
  lingers
    ? good('linger', `the units of ${user.name} start at boot`)
    : bad('linger', `the units of ${user.name} run only while ${user.name} is logged in`, SETUP);

function ports(facts: SetupFacts): DoctorCheck {
  const { now, atBoot } = facts.lowestPort;
  const port = forbiddenPort(facts, null);
  if (port === null) return good('ports', `no route is below ${Math.max(now, atBoot)}, the lowest port allowed`);
  const detail = `${facts.user.name} may not listen on port ${port}${port < now ? '' : ' after a reboot'}`;
  return bad('ports', detail, `${SETUP} If it has run, take ${PORTS.key} out of the other files in /etc/sysctl.d.`);
}
