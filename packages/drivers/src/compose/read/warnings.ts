// Collects the warnings about a project's compose file. Idunn repairs none of their causes. Pure.
import type { ComposeModel } from '../model.ts';
import { about, pathName } from './changes.ts';
import { itemsOf } from './grants/findings.ts';
import type { InspectedProject } from './inspect.ts';
import type { MountedDataPath } from './paths.ts';
import { unusedVariables } from './unused-variables.ts';

const DEVELOPMENT_SERVER = new RegExp(
  String.raw`\b(?:(?:npm|pnpm|yarn|bun) (?:run )?(?:start:)?dev\b|(?:next|nuxt|astro|vite) dev\b|nodemon|ng serve|` +
    String.raw`webpack-dev-server|manage\.py runserver|flask run|artisan serve)|\s--reload\b`,
);

export function warningsOf(
  target: string,
  inspection: InspectedProject,
  mounted: readonly MountedDataPath[],
): readonly string[] {
  const remedy = `To give a value, run idunn env set ${target} NAME=VALUE.`;
  const isPlainCompose = inspection.reading.project.dockerfile === undefined && !inspection.template;
  return [
    ...about(inspection.unset, (names) => `The compose file uses ${names} without a value. ${remedy}`),
    ...about(
      isPlainCompose ? unusedVariables(inspection) : [],
      (names) => `No container gets ${names}: the compose file does not name it, and has no untracked env_file for it.`,
    ),
    ...(inspection.model === null ? [] : developmentWarnings(inspection.model, mounted)),
  ];
}

/** Warns of signs that the compose file is meant for development: mounted sources, or a development server. */
export function developmentWarnings(
  { services }: ComposeModel,
  mounted: readonly MountedDataPath[],
): readonly string[] {
  const sources = mounted.filter(
    ({ service, inTree, tracked }) =>
      tracked === 'directory' &&
      services[service]?.build !== undefined &&
      isSources(inTree ?? '', services[service].build.context),
  );
  const servers = Object.entries(services).flatMap(([name, { command, entrypoint }]) => {
    const match = DEVELOPMENT_SERVER.exec([entrypoint, command].flatMap(itemsOf).join(' '));
    return match === null ? [] : `${name} seems to run a development server (${match[0].trim()}).`;
  });
  return [
    ...sources.map(
      (mount) =>
        `${mount.service} mounts the sources ${pathName(mount)} at ${mount.target}, ` +
        'which hides what its image has there.',
    ),
    ...servers,
  ];
}

const isSources = (inTree: string, context = ''): boolean =>
  inTree === '' || context.endsWith(`/${inTree}`) || /(?:^|\/)src$/.test(inTree);
