import { join } from 'node:path';
import { type Answer, answered, declined } from '@idunn/client';
import { LOGINS_KEPT } from '@idunn/client/steps';
import {
  hasImage,
  imageBindingText,
  imageServiceOf,
  nameOfImage,
  registrySecretOf,
  shortened,
  withImage,
} from '@idunn/init';
import { placeInFleet } from '@idunn/install/setup';
import { makeOwnDirectory, replaceFile, writeOnce } from '@idunn/install/system';
import { refuse } from '../context.ts';
import { lookUpImage } from '../edge/check-files.ts';
import type { Environment } from '../edge/environment.ts';
import { EXIT } from '../exit.ts';
import { isTargetName } from '../program/arguments.ts';
import { printJson, printLines } from '../render/print.ts';
import { signsOf, styleOf } from '../render/style.ts';
import { chooseUsers, createUsers, setUpFleet } from '../setup/target-users.ts';
import { textAt } from './again.ts';
import { checkNamesFree, domainDoubts, namesAuthority, withAuthority } from './domains.ts';
import type { InitOptions } from './init.ts';
import { type InitReport, keepsLogins } from './render.ts';

export interface ImageOptions extends InitOptions {
  readonly image: string;
  readonly containerPort?: number;
  readonly volume?: readonly string[];
  readonly registryUser?: string;
  /** The machine of a new service. */
  readonly machine?: string;
  /** `up` is the caller. The report then goes to standard error, because standard output is for the deployment. */
  readonly forUp?: true;
}

interface ImageReport extends Pick<InitReport, 'target' | 'written' | 'files' | 'doubts'> {
  /** This command has turned the sample of logged-in requests on. */
  readonly beginsSample: boolean;
}

/** `idunn init --image`: writes the binding of a ready-made image, or applies the given options to an existing one. */
export async function initImage(environment: Environment, args: readonly string[], options: ImageOptions) {
  const report = await bindImage(environment, args, options);
  if (!report.ok) return refuse(environment, options.json ?? false, report.refusal);
  const { beginsSample, ...shown } = report.value;
  const { target, written, files, doubts } = shown;
  const out = options.forUp ? environment.err : environment.out;
  const style = styleOf(environment, out);
  const signs = signsOf(style);
  const next = [
    ...(options.registryUser ? [`secret set ${target} ${registrySecretOf(options.image)}`] : []),
    `up ${target}`,
  ];
  if (options.json === true && !options.forUp) printJson(environment, { schema: 'idunn.init-image/v1', ...shown });
  else if (options.json !== true) {
    printLines(out, [
      ...files.flatMap(({ path, text }) =>
        written ? `${style.good(signs.yes)} wrote ${path}` : [style.bold(`── ${path}`), ...text.split('\n')],
      ),
      ...(beginsSample ? [LOGINS_KEPT] : []),
      ...doubts.flatMap(({ what, remedy }) => [
        `${style.note(signs.doubt)} ${what}`,
        ...remedy.split('\n').map((line) => `    ${line}`),
      ]),
      ...(options.forUp
        ? []
        : ['', style.bold('Next'), ...next.map((words) => `  ${environment.caller?.idunn ?? 'idunn'} ${words}`)]),
    ]);
  }
  return EXIT.done;
}

async function bindImage(
  environment: Environment,
  args: readonly string[],
  options: ImageOptions,
): Promise<Answer<ImageReport>> {
  const { image, target = nameOfImage(image), domain = [], print } = options;
  if (!isTargetName(target)) return declined('init-unrecognised', `${image} gives no name`, 'Name it with --target.');
  const placed = await placeInFleet(environment, domain.length === 0 ? options : { port: 443, ...options }, target);
  if (!placed.ok) return placed;
  const fleet = placed.value;

  const file = join(fleet.directory, 'bindings', `${target}.toml`);
  const before = await textAt(file);
  if (before !== null && !hasImage(before)) {
    return declined('init-exists', `${file} is not for an image; nothing was written`, 'Choose another name.');
  }
  if (before !== null && options.machine !== undefined && !before.includes(`node = "${options.machine}"`)) {
    const remedy = `Leave out --machine, or first run idunn move ${target} ${options.machine}.`;
    return declined('init-exists', `${target} is on another machine; nothing was written`, remedy);
  }
  const free = await checkNamesFree(fleet.directory, target, (options.prefix ?? options.port) ? [] : domain);
  if (!free.ok) return free;

  // Skip the lookup if the registry needs a login, because only the daemon can read a stored token.
  const hasLogin = options.registryUser !== undefined || /^\[registry\]/m.test(before ?? '');
  const facts = hasLogin ? answered(null) : await lookUpImage({ fleet, image });
  if (!facts.ok) return facts;
  const isRouted = domain.length > 0 || options.port !== undefined;
  const service = { ...imageServiceOf(facts.value, options, isRouted), target, args, node: options.machine };

  const site = await setUpFleet(environment, options);
  const createsUsers = site === null ? environment.root : site.unit.manager === 'system';
  const users = createsUsers && before === null ? await chooseUsers(fleet.directory, target, false) : [];
  const { prefix, stripPrefix = false } = options;
  const place = { stateRoot: fleet.stateRoot, port: fleet.port, domain, users, ...(prefix && { prefix, stripPrefix }) };
  const text =
    before === null ? shortened(imageBindingText(service, place)) : withImage(before, service, place, isRouted);

  const fleetFile = join(fleet.directory, 'fleet.toml');
  const fleetText =
    domain.length === 0 ? fleet.text : await withAuthority(environment, fleet, { ...options, asks: true });
  const files = [
    ...(fleetText === null ? [] : [{ path: fleetFile, text: fleetText }]),
    ...(text === before && !print ? [] : [{ path: file, text }]),
  ];
  const lacksAuthority = !namesAuthority(fleetText ?? (await textAt(fleetFile)) ?? '');
  if (options.forUp && domain.length > 0 && lacksAuthority) {
    const remedy = `Add --agree-to-terms to use Let’s Encrypt, or write another one as [acme] into ${fleetFile}.`;
    return declined('init-not-written', `${domain[0]} needs a certificate authority; nothing was written`, remedy);
  }
  const doubts = before === null ? domainDoubts(domain, lacksAuthority, fleet.directory) : [];
  const report = { target, files, doubts, beginsSample: keepsLogins(text) && !keepsLogins(before ?? '') };
  if (print === true) return answered({ ...report, written: false });

  try {
    for (const one of files) {
      await (one.path === file && before !== null ? replaceFile(file, text, false) : writeOnce(one.path, one.text));
    }
    if (!options.machine && text.includes(JSON.stringify(fleet.stateRoot))) await makeOwnDirectory(fleet.stateRoot);
  } catch (error) {
    return declined('init-not-written', String(error), 'Run it as the user whose fleet it is; for root, with sudo.');
  }
  const created = createsUsers ? await createUsers(environment, fleet.directory, target) : answered(null);
  return created.ok ? answered({ ...report, written: true }) : created;
}
