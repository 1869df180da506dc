import type { Doubt, Proposal } from '../model.ts';
import type { Described } from './described.ts';
import { FOR_DEVELOPMENT, watches } from './files.ts';

const SWITCH = /(?:^|_)DEBUG(?:_MODE)?$|^DEV(?:ELOPMENT)?(?:_MODE)?$/;
/** Names of variables that choose the app's mode. `PAYPAL_MODE` must not match, because it chooses an account. */
const MODE = /(?:^|_)(?:ENV|ENVIRONMENT|SETTINGS_MODULE|PROFILES_ACTIVE)$|^(?:RUN_|SERVER_)?(?:MODE|STAGE|CONFIG)$/;

export const selectsDevelopment = (name: string, value: string): boolean =>
  MODE.test(name)
    ? FOR_DEVELOPMENT.test(value) && !value.includes('/')
    : SWITCH.test(name) && ['1', 'true', 'on', 'yes'].includes(value.toLowerCase());

/** One question for each declared line that looks meant for development. The line itself is kept. */
export function developmentDoubts(
  { target, variables, args, image }: Proposal,
  built?: Described | null,
): readonly Doubt[] {
  const doubtAbout = (line: string, path: readonly string[], remedy: string): Doubt => ({
    what: `is ${line} meant for a server? It looks like development, and ${target} gets it as written`,
    remedy,
    isUnsafe: true,
    about: { isOfDevelopment: true, field: { target, path } },
  });
  const preset = [...(built?.environment ?? [])].map(([name, { value }]) => ({ name, value }));
  const doubts = [...new Map([...preset, ...variables].map(({ name, value }) => [name, value]))].flatMap(
    ([name, value]) =>
      typeof value === 'string' && selectsDevelopment(name, value)
        ? doubtAbout(
            `${name}=${value}`,
            ['environment', name],
            `To change it, run idunn env set ${target} ${name}=VALUE.`,
          )
        : [],
  );
  const words = [...(image?.entrypoint ?? []), ...args].filter((word) => typeof word === 'string');
  const command = words.join(' ') || (built?.command?.value ?? '');
  if (image && watches(command))
    doubts.push(doubtAbout(`the command ${command}`, ['service', 'args'], 'To change it, set args in its recipe.'));
  for (const [key, name] of Object.entries({ dockerfile: image?.dockerfile, stage: built?.stage }))
    if (FOR_DEVELOPMENT.test(name ?? ''))
      doubts.push(
        doubtAbout(`the build of ${name}`, ['service', 'image', key], `To change it, set image.${key} in its recipe.`),
      );
  return doubts;
}
