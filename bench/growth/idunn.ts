import { appendFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { addAttended } from '../../tests/e2e/lib/attended.ts';
import { makeFleet, type Outcome, type Scope } from '../../tests/e2e/lib/fleet.ts';
import { IS_ROOT } from '../../tests/e2e/lib/users.ts';
import {
  type Deployed,
  type Deployer,
  PYTHON,
  programFiles,
  RELEASE_FILES_IN_FOLDER,
  type Service,
  writeDatabase,
  writeReleaseFiles,
} from './service.ts';

const TARGET = 'app';
/** Every Debian has this account. */
const USER = 'irc';
/** Where the route listens in the fleet's block of ports. The programs take theirs from the start of the block. */
const PORT_OFFSET = 19;

const STATE = `
[state]
schema = "app/1"
store = [{ id = "db", kind = "sqlite", path = "app.db" }, { id = "uploads", kind = "files", path = "uploads" }]
`;
const RELEASE_COMMAND = `
[release_command]
path = "migrate.py"
interpreter = "python3"
args = [{ slot = "state-path:db" }]
`;
const cachedStep = (files: number): string => `
[runner.build]
programs = ["python3"]

[[step]]
id = "install"
profile = "build"
argv = ["python3", "app/fill.py", "app/libraries", "${files}", "${RELEASE_FILES_IN_FOLDER}"]
timeout_ms = 300_000
cache = { inputs = ["app/fill.py"], outputs = ["app/libraries"] }
`;
const UNCACHED_STEP = `
[[step]]
id = "build"
profile = "build"
argv = ["python3", "-c", "open('app/built', 'w').write(open('app/version').read())"]
`;
const RUNNER = `\n[runner.build]\nkind = "host-native"\nallowed_programs = { python3 = "${PYTHON}" }\n`;

/** Deploys by `command`, or by this checkout without one. Returns the refusal's code if version 0 is refused. */
export async function enterIdunn(
  scope: Scope,
  base: string,
  service: Service,
  command?: string,
): Promise<Deployer | string> {
  const fleet = await makeFleet(scope, undefined, base);
  fleet.command = command ?? fleet.command;
  const port = Number(new URL(fleet.url).port) + PORT_OFFSET;
  const stateRoot = join(fleet.work, 'app-state');
  writeDatabase(stateRoot, service);
  await writeReleaseFiles(join(fleet.repository, TARGET), service);
  // Git would pack so many new objects in the background, during a measurement.
  appendFileSync(join(fleet.repository, '.git/config'), '[gc]\nauto = 0\n');
  const { builtFiles, hasReleaseCommand, hasUncachedStep } = service;
  const steps = (builtFiles ? cachedStep(builtFiles) : '') + (hasUncachedStep ? UNCACHED_STEP : '');
  const transition = hasReleaseCommand ? 'migrate' : 'none';
  await addAttended(fleet, {
    target: TARGET,
    port,
    // As `idunn init` proposes it. Root gets no release command and no shared files.
    ...(IS_ROOT && { user: USER }),
    files: programFiles(),
    interpreter: { name: 'python3', path: PYTHON },
    service:
      'path = "app.py"\ninterpreter = "python3"\nprotocol = "http"\nrouted = true\n' +
      'args = [{ slot = "endpoint-port" }, { slot = "state-path:db" }, { slot = "state-path:uploads" }]',
    health: 'kind = "http"\npath = "/version"',
    recipe: STATE + (hasReleaseCommand ? RELEASE_COMMAND : '') + steps,
    binding: `\n[state]\nroot = "${stateRoot}"\ntransition = "${transition}"\n${builtFiles ? RUNNER : ''}`,
  });
  await fleet.daemon();
  const deploy = async (verb: 'up' | 'rollback'): Promise<Deployed> => {
    const { out } = await fleet.idunn(verb, TARGET, '--json');
    const { outcome, refusal, ownMs } = JSON.parse(out.trimEnd().split('\n').at(-1) ?? '') as Outcome;
    if (outcome === 'admitted') return { ownMs };
    if (refusal?.code === 'rehearsal-too-large') return { refused: refusal.code };
    throw new Error(`${verb} was ${outcome}: ${JSON.stringify(refusal)}`);
  };
  const { refused } = await deploy('up');
  if (refused !== undefined) return refused;
  const places = readdirSync(fleet.work).map((name) => join(fleet.work, name));
  return {
    port,
    stateRoot,
    directories: places.filter((place) => place !== stateRoot && place !== fleet.repository),
    async prepare(version) {
      await fleet.commit({ [`${TARGET}/version`]: String(version) });
      return () => deploy('up');
    },
    rollBack: () => deploy('rollback'),
  };
}
