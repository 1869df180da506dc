import { existsSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type Outcome, ok, ownUser, refusal, refused, unitRestrictions } from '@idunn/kernel';
import { outputOf, type ProgramError } from '@idunn/kernel/programs';
import { type AgentCheck, type AgentStart, DISMISSED, type HostSystem, type SystemEnvironment } from './port.ts';

const ANSWER_MS = 20_000;
const SYSTEM_UNITS = '/etc/systemd/system';
/** States of a unit file in which systemd does not start it by itself. */
const NOT_ENABLED = /^(?:|disabled|static|masked(?:-runtime)?|linked(?:-runtime)?)$/;

interface UnitState {
  readonly enabled: boolean;
  readonly active: boolean;
  readonly missing: boolean;
  /** The timers, sockets and paths that can start it, even while it is disabled. */
  readonly triggers: readonly string[];
}

const unitName = (name: string): string => `idunn-${name}.service`;

type Manager = 'user' | 'system';

const managerOf = (name: string): Manager => (existsSync(join(SYSTEM_UNITS, unitName(name))) ? 'system' : 'user');

/** Quotes a word for a unit file. A `%` is doubled, because systemd would read it as a specifier. */
const quoted = (word: string): string => JSON.stringify(word.replaceAll('%', '%%'));

export const unitText = ({ name, argv, isSystem }: AgentStart, path: string): string =>
  [
    `# Written by the agent's install. Change it with: systemctl ${isSystem ? '' : '--user '}edit ${unitName(name)}`,
    '[Unit]',
    `Description=Idunn, the agent ${name}`,
    ...(isSystem ? ['Wants=network-online.target', 'After=network-online.target remote-fs.target'] : []),
    'StartLimitIntervalSec=0',
    '',
    '[Service]',
    `ExecStart=${argv.map((word, at) => quoted(at === 0 ? word : word.replaceAll('$', '$$$$'))).join(' ')}`,
    `Environment=${quoted(`PATH=${path}`)}`,
    ...(isSystem ? [`EnvironmentFile=-${join(argv[1] ?? '', 'agent.env').replaceAll('%', '%%')}`] : []),
    'Restart=always',
    'RestartSec=1',
    '# The exit status of an agent that was replaced or removed.',
    `RestartPreventExitStatus=${DISMISSED}`,
    `SuccessExitStatus=${DISMISSED}`,
    '# The programs outlive the agent.',
    'KillMode=process',
    'Delegate=yes',
    'TasksMax=infinity',
    ...(isSystem ? unitRestrictions('system') : []),
    '',
    '[Install]',
    `WantedBy=${isSystem ? 'multi-user' : 'default'}.target`,
    '',
  ].join('\n');

/** The agent's own systemd unit, and the user units that it replaces. */
export function userUnits(
  environment: SystemEnvironment,
): Pick<HostSystem, 'install' | 'uninstall' | 'checkReplaced' | 'checks'> {
  const user = ownUser();
  const directories = {
    system: SYSTEM_UNITS,
    user: join(environment['XDG_CONFIG_HOME'] || join(homedir(), '.config'), 'systemd/user'),
  };
  // After su or sudo -u, XDG_RUNTIME_DIR is unset, and systemctl would not find the user's manager.
  const env = { XDG_RUNTIME_DIR: `/run/user/${user.uid}`, ...environment, LC_ALL: 'C' };
  const lingers = (): boolean => existsSync(`/var/lib/systemd/linger/${user.name}`);
  const LINGER = `Run: loginctl enable-linger ${user.name}`;

  async function systemctl(manager: Manager, ...words: string[]): Promise<Outcome<string>> {
    try {
      return ok(await outputOf('systemctl', [`--${manager}`, ...words], { env, limitMs: ANSWER_MS }));
    } catch (error) {
      const message = (error as Partial<ProgramError>).stderr?.trim() || String(error);
      const reason = `systemctl --${manager} ${words[0]} failed: ${message}`;
      const advice = manager === 'user' ? `start the user’s own. ${LINGER}` : 'run this as root.';
      const remedy = `Without systemd, use the agent’s run command. With it, ${advice}`;
      return refused(refusal('agent-install-failed', reason, { remedy }));
    }
  }

  async function stateOf(unit: string, manager: Manager = 'user'): Promise<Outcome<UnitState>> {
    const shown = await systemctl(
      manager,
      'show',
      '--property=ActiveState,UnitFileState,LoadState,TriggeredBy',
      '--',
      unit,
    );
    if (!shown.ok) return shown;
    const property = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(shown.value)?.[1] ?? '';
    const active = !/^(?:inactive|failed)$/.test(property('ActiveState'));
    return ok({
      enabled: !NOT_ENABLED.test(property('UnitFileState')),
      active,
      missing: property('LoadState') === 'not-found',
      triggers: property('LoadState') === 'loaded' ? (property('TriggeredBy').match(/\S+/g) ?? []) : [],
    });
  }

  /** Refuses unless the unit is known to be disabled and inactive. An unreadable unit may be enabled (I10). */
  async function checkOff(unit: string, role: string): Promise<Outcome<UnitState>> {
    const state = await stateOf(unit);
    if (state.ok && !state.value.enabled && !state.value.active) return state;
    const how = state.ok
      ? `is ${state.value.active ? 'active' : 'enabled'}.`
      : `cannot be read: ${state.refusal.reason}`;
    const remedy = `As ${user.name} on the agent’s machine, run: systemctl --user disable --now ${unit}`;
    return refused(refusal('replaced-still-starts', `${unit}, which ${role}, ${how}`, { remedy }));
  }

  return {
    async install(start) {
      const manager = start.isSystem ? 'system' : managerOf(start.name);
      const [directory, isSystem] = [directories[manager], manager === 'system'];
      const [unit, reached] = [unitName(start.name), await systemctl(manager, 'show', '--property=Version')];
      if (!reached.ok) return reached;

      await mkdir(directory, { recursive: true });
      await writeFile(join(directory, unit), unitText({ ...start, isSystem }, environment['PATH'] ?? '/usr/bin:/bin'));
      for (const words of [['daemon-reload'], ['enable', unit], ['restart', unit]]) {
        const done = await systemctl(manager, ...words);
        if (!done.ok) return done;
      }
      const lingering = `systemd ends the agent and its programs when ${user.name} logs out. ${LINGER}`;
      return ok([`Installed and started the ${manager} unit ${unit}.`, ...(isSystem || lingers() ? [] : [lingering])]);
    },
    async uninstall(name) {
      const [unit, manager] = [unitName(name), managerOf(name)];
      const directory = directories[manager];
      if (!existsSync(join(directory, unit))) return ok([`There is no user unit ${unit}.`]);
      const stopped = await systemctl(manager, 'disable', '--now', unit);
      if (!stopped.ok) return stopped;
      await rm(join(directory, unit));
      await systemctl(manager, 'daemon-reload');
      return ok([`Stopped and removed the ${manager} unit ${unit}.`]);
    },
    async checkReplaced(names) {
      const missing: string[] = [];
      for (const name of names) {
        const state = await checkOff(name, 'agent.toml replaces');
        if (!state.ok) return state;
        if (state.value.missing) missing.push(name);
        for (const trigger of state.value.triggers) {
          const off = await checkOff(trigger, `starts the replaced ${name}`);
          if (!off.ok) return off;
        }
      }
      return ok({ missing });
    },
    async checks(name): Promise<readonly AgentCheck[]> {
      const state = name === null ? null : await stateOf(unitName(name), managerOf(name));
      if (name === null || state?.ok !== true || !state.value.enabled) {
        const detail = 'no user unit starts the agent at boot';
        return [{ check: 'start', verdict: 'note', detail, remedy: 'Run the agent’s install command.' }];
      }
      const detail = `${unitName(name)} is enabled`;
      if (managerOf(name) === 'system' || lingers()) return [{ check: 'start', verdict: 'good', detail }];
      return [{ check: 'start', verdict: 'bad', detail: `${detail}, but ends at logout`, remedy: LINGER }];
    },
  };
}
