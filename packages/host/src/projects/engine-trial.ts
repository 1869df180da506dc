// Whether this machine can run Compose projects. `doctor` shows the answer, and no project starts without a good one.
import type { DriverTrial } from '@idunn/system';
import type { Projects } from './projects.ts';

export interface EngineFacts {
  readonly isRoot: boolean;
  readonly socket: string;
  /** `null` if nothing answers at the socket. */
  readonly engine: { readonly name: string; readonly isPodman: boolean; readonly isRootless: boolean } | null;
  /** Why there is no usable Compose, or `null`. */
  readonly composeFault: string | null;
  readonly hasBuildx: boolean;
}

const INSTALL = 'Run idunn setup --docker, which installs what is missing.';
const OR_INIT = 'Or run idunn init, which translates the files into services of Idunn’s own.';

export function judgeEngine({ isRoot, socket, engine, composeFault, hasBuildx }: EngineFacts): DriverTrial {
  const unusable = (because: string, remedy: string): DriverTrial => ({ kind: 'unusable', because, remedy });
  if (!isRoot) {
    return unusable('the daemon does not run as root.', `Use a fleet that sudo idunn setup has made. ${OR_INIT}`);
  }
  if (engine === null) {
    const remedy = `If Docker is installed, start it: systemctl start docker. If not: ${INSTALL}`;
    return { kind: 'missing', because: `no Docker answers at ${socket}.`, remedy };
  }
  const another = `Install Docker, and name its socket under [containers] in fleet.toml. ${OR_INIT}`;
  if (engine.isPodman) return unusable(`${socket} is Podman’s socket, and Compose projects need Docker.`, another);
  if (engine.isRootless)
    return unusable(`the Docker at ${socket} is rootless, and projects need a rootful one.`, another);
  if (composeFault !== null) return { kind: 'missing', because: composeFault, remedy: INSTALL };
  const limit = hasBuildx ? {} : { limit: `buildx is missing, and some builds need it. ${INSTALL}` };
  return { kind: 'usable', version: engine.name, proves: 'a rootful engine, and Compose 2.20 or newer', ...limit };
}

export async function tryEngine(projects: Projects): Promise<DriverTrial> {
  const { engine, compose } = (await projects.load()).context;
  const [name, security, program] = await Promise.all([engine.describe(), engine.security(), compose.find()]);
  return judgeEngine({
    isRoot: process.geteuid?.() === 0,
    socket: engine.socket,
    engine: name.ok && security.ok ? { ...security.value, name: name.value } : null,
    composeFault: program.ok ? null : program.refusal.reason,
    hasBuildx: await compose.hasBuildx(),
  });
}
