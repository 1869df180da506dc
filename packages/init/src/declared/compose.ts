import { posix } from 'node:path';
import { composeReader, projectAt } from '../compose/files.ts';
import { type ComposeValue, settled } from '../compose/interpolate.ts';
import { type ComposeProject, loadCompose } from '../compose/load.ts';
import { imageOf, portsOf, releaseAmong, runsOnce, tasksBeside } from '../compose/roles.ts';
import { publicValue, publicWords, wholeCommand } from '../compose/secrets.ts';
import type { ComposeMount, ComposeService } from '../compose/service.ts';
import { CODE, type Facts, textOf } from '../facts.ts';
import { isWithin } from '../paths.ts';
import { lineOf, notFollowed, variable } from './documents.ts';
import { saysRequired } from './env-example.ts';
import { FOR_DEVELOPMENT, selectsDevelopment, watches } from './files.ts';
import type { DeploymentFile } from './model.ts';

/** Services that stand beside an app, even where the repository builds them. */
const BESIDE = /^(?:db|database|postgres|mysql|maria|mongo|redis|nginx|caddy|traefik|proxy)/;
const USUAL_NAME = /^(?:web|app|api|server|backend)$/;
/** Directories whose scripts are served, not run. */
const ASSETS = /(?:^|\/)(?:public|static|assets|media|uploads)\/|\.sh$/;
const isCode = (path: string): boolean => CODE.test(path) && !ASSETS.test(path);
/** A single file, or built assets that are shared with a web server. */
const NO_DATA = /\w\.\w+$|\/\.(?:env|\w+rc|ht\w+)$|\/(?:public|static)(?:files|_collected)?$/;
/** Such a directory holds data, even if Git has a first database or a sample in it. */
const DATA = /[/_.-](?:data|db|databases?|sqlite|storage|state|uploads?|media|files|attachments|backups?)(?:\/|$)/;
const OF_THE_SYSTEM = /^\/(?:etc|dev|proc|sys|run|var\/run)(?:\/|$)/;
/** The beginning of a command that waits for another service. */
const WAITS = /^.{0,200}?(?:wait-for|\/dev\/tcp|pg_isready|nc -z).*?(?:\bdone\s*(?:;|&&)| -- |&&)\s*/s;

/** The app's service in a compose file, with the services that run the same build as its workers. */
export function readCompose(file: string, text: string, facts: Facts): DeploymentFile | null {
  const isChosen = facts.compose?.chosen[0] !== undefined;
  if (!isChosen && !/compose[^/]*$/.test(file) && !/^services:/m.test(text)) return null;
  const read = composeReader(facts);
  const project = projectAt(file, read, facts.compose?.chosen);
  const whole = appOf(file, text, facts, project);
  const override = project.files.find((path) => path.includes('.override.') && read(path)?.isTracked);
  // An override in Git that turns the app into a laptop's is not the server's.
  const isForLaptops = override !== undefined && whole?.service !== undefined && whole.laptop !== undefined;
  const alone = isForLaptops ? appOf(file, text, facts, loadCompose([file], read)) : null;
  return alone?.service && alone.laptop === undefined ? alone : whole;
}

function appOf(file: string, text: string, facts: Facts, project: ComposeProject): DeploymentFile | null {
  const isChosen = facts.compose?.chosen[0] !== undefined;
  const { services } = project;
  const rank = ({ name, ports, build }: ComposeService): number =>
    Number(!BESIDE.test(name)) * 8 +
    Number(ports.length > 0) * 4 +
    Number(USUAL_NAME.test(name)) +
    Number(build?.context === '.') * 2;
  const ranked = services.toSorted((one, other) => rank(other) - rank(one));
  const [ready, second] = ranked.filter((one) => !BESIDE.test(one.name) && !BESIDE.test(imageOf(one)));
  const app = ranked.find((one) => isOurs(facts, one, one === ready && second === undefined));
  const tasks = app === undefined ? [] : tasksBeside(app, services);
  // The file may offer the app twice, with different databases.
  const variants = services.filter(
    (one) => one !== app && one.image !== undefined && imageOf(one) === app?.image?.text && !tasks.includes(one),
  );
  const isOfVariant = ({ name }: ComposeService): boolean =>
    !app?.dependsOn.has(name) && variants.some((one) => one.name === name || one.dependsOn.has(name));
  const others = services
    .filter((one) => one !== app && !tasks.includes(one) && !isOfVariant(one))
    .map(({ name, image, build }) => ({ name, image: image?.shown ?? `built from ${build?.context}` }));
  if (app === undefined) {
    return file.includes('/') && !isChosen
      ? null
      : { file, project, others, laptop: 'it does not run the app', image: ready?.image?.shown };
  }
  const { build, healthcheck } = app;
  const commands = tasks.map((one) => [one.name, commandOf(one) ?? ''] as const);
  const release = commands.find(([name]) => name === releaseAmong(tasks, services)?.name);
  const endsSoon = (name: string): boolean => tasks.some((one) => one.name === name && runsOnce(one, services));
  const further = commands.filter((one) => one !== release);
  const mounts = app.mounts.filter(({ source }) => source.shown !== '');
  const held = ({ source: { text: source } }: ComposeMount): readonly string[] =>
    source.startsWith('.')
      ? facts.tracked.filter((path) => source === '.' || isWithin(path, posix.normalize(source)))
      : [];
  // A volume for static/ that neither a web server nor Django's collectstatic explains holds what the app writes.
  const isUploads = ({ source, target }: ComposeMount): boolean =>
    target.endsWith('/static') &&
    !facts.tracked.some((path) => path.endsWith('manage.py') || /(?:^|\/)static\/.*\.(?:css|js)$/.test(path)) &&
    services.every((one) => one === app || !one.mounts.some((mount) => mount.source.text === source.text));
  const lost = mounts.filter(
    (one) =>
      one.isReadOnly ||
      OF_THE_SYSTEM.test(one.source.text) ||
      (NO_DATA.test(one.target) && !isUploads(one)) ||
      held(one).some((path) => (DATA.test(one.target) ? isCode(path) : !/\.(?:git)?(?:keep|ignore)$/.test(path))),
  );
  const modes = [...app.environment].filter(([name, value]) => selectsDevelopment(name, value.text));
  const setting = modes.map(([name, value]) => `${name}=${value.shown}`).join(', ');
  const isRequired = (name: string, value: ComposeValue): boolean =>
    value.unset === 'required' ||
    value.isPrivate ||
    (!settled(value) &&
      saysRequired(text.match(new RegExp(`^[ -]*${name.replaceAll(/\W/g, '.')}\\b.*(#.*)`, 'm'))?.[1]));
  const signs = [
    FOR_DEVELOPMENT.test(file) && 'its name says so',
    // A server may mount its checkout, but does not write to it.
    mounts.flatMap((one) => (one.isReadOnly && app.restart ? [] : held(one))).some(isCode) && 'it mounts the sources',
    watches(commandOf(app) ?? '') && 'it runs a development server',
    FOR_DEVELOPMENT.test(`${build?.dockerfile}/${build?.stage}`) && 'it builds for development',
    /:(?:dev|develop|development|local)$/.test(imageOf(app)) && build !== undefined && `it builds ${app.image?.shown}`,
    // Nobody develops in a published image that restarts by itself.
    setting !== '' && (build !== undefined || !app.restart) && `it sets ${setting}`,
  ];
  return {
    file,
    project,
    service: app,
    laptop: isChosen ? undefined : signs.find((sign) => sign !== false),
    build: build && {
      ...build,
      args: new Map([...build.args].map(([name, value]) => [name, publicValue(name, value)])),
    },
    image: build === undefined ? app.image?.shown : undefined,
    entrypoint: app.entrypoint && publicWords(app.entrypoint),
    start: commandOf({ command: app.command, entrypoint: undefined }),
    releaseCommand: release?.[1],
    processes: further.filter(([name]) => !endsSoon(name)),
    ports: portsOf(app, app.ports.length > 0 ? [] : services),
    healthcheck: healthcheck && {
      value: publicWords(healthcheck).join(' '),
      argv: wholeCommand(healthcheck),
    },
    volumes: mounts.filter((one) => !lost.includes(one)).map(({ target }) => target),
    variables: [...app.environment]
      .filter(([name]) => modes.every(([mode]) => mode !== name))
      .map(([name, value]) => variable(name, settled(value), isRequired(name, value))),
    hasEnvFile: app.missingEnvFiles.length > 0,
    others,
    doubts: [
      ...(setting === '' ? [] : [notFollowed(`${setting} of ${file}`)]),
      ...further
        .filter(([name]) => endsSoon(name))
        .map(([name, command]) => ({
          what: `${file} runs ${command} once, as ${name}, which is not carried over`,
          remedy: 'If the app needs that, add it to [release_command] of the recipe, or run it with idunn exec.',
        })),
      ...lost.map(({ source, target }) => ({
        what: `${file} mounts ${source.shown} at ${target}, and Idunn does not`,
        remedy: 'If the app needs that, put it into the image, or add a [[workload.mount]] to the binding.',
        about: { mountOf: file },
      })),
    ],
  };
}

function commandOf({ entrypoint, command }: Pick<ComposeService, 'entrypoint' | 'command'>): string | undefined {
  const words = publicWords([...(entrypoint ?? []), ...(command ?? [])]);
  const line = words.length === 3 && words[1] === '-c' ? (words[2] ?? '') : lineOf(words);
  return line.trim().replace(WAITS, '') || undefined;
}

/**
 * True for a service that is built here, or whose ready image is named after this repository or its package. For the
 * only one that is no database or proxy, a likeness or a usual name will do.
 */
function isOurs(facts: Facts, one: ComposeService, isOnly: boolean): boolean {
  const [{ name: service, build }, image] = [one, imageOf(one)];
  const manifests = ['package.json', 'pyproject.toml', 'go.mod', 'Cargo.toml'].map((path) => textOf(facts, path) ?? '');
  const names = [
    posix.basename(facts.repository),
    facts.remote,
    ...manifests.map((text) => /\b(?:name|module)\b.*/.exec(text)?.[0]),
  ];
  const bare = (text: string): string => text.toLowerCase().replaceAll(/[-_.]/g, '');
  const isAlike = USUAL_NAME.test(service) || bare(`${service} ${image}`).includes(bare(names[0] ?? ''));
  if (isOnly && isAlike && image.includes('/')) return true;
  const name = /([\w-]+)(?:[:@][^/]*)?$/.exec(image)?.[1] ?? '';
  return (
    build !== undefined || (name !== '' && !BESIDE.test(name) && new RegExp(`\\b${name}\\b`, 'i').test(names.join(' ')))
  );
}
