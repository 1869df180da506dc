// Generates a compose override file with the settings that Coolify adds to each template. Pure.
import { addressVariableOf } from '@idunn/config';
import { tableOf } from '../grants/findings.ts';
import type { TemplateService } from './service.ts';

/** Where Compose finds all the project's variables. Coolify gives them to every container. */
export const TEMPLATE_ENV_FILE = '/.idunn/template.env';

export function overrideFor(services: readonly TemplateService[], declaredVolumes: readonly string[]): object {
  const oneOffs = services
    .flatMap(({ written }) => Object.entries(tableOf(written['depends_on'])))
    .flatMap(([name, dependency]) =>
      tableOf(dependency)['condition'] === 'service_completed_successfully' ? name : [],
    );
  // Several files may each have a part of one service.
  const additions = Array.from(
    Map.groupBy(services, ({ name }) => name),
    ([name, parts]) => {
      const has = (key: string): boolean => parts.some(({ written }) => Boolean(written[key]));
      const keepsRunning = !has('restart') && !has('exclude_from_hc') && !oneOffs.includes(name);
      const environment = new Map(parts.flatMap((part) => part.environment));
      const addition = {
        env_file: [TEMPLATE_ENV_FILE],
        environment: Object.fromEntries([...environment].flatMap(([key, value]) => filledIn(key, value))),
        ...(keepsRunning && { restart: 'unless-stopped' }),
        ...(has('networks') && { networks: { default: {} } }),
      };
      return [name, addition];
    },
  );
  const undeclared = services
    .flatMap((service) => service.namedVolumes)
    .filter((name) => !declaredVolumes.includes(name));
  return { services: Object.fromEntries(additions), volumes: Object.fromEntries(undeclared.map((name) => [name, {}])) };
}

/**
 * Fills in a value as Coolify does. An empty value becomes a reference to the variable of the same name. For a site's
 * variable, an empty value or a path becomes a reference to the site's address.
 */
function filledIn(name: string, value: string | null): readonly (readonly [string, string])[] {
  const site = addressVariableOf(name);
  if (site !== null && (value === '' || value?.startsWith('/')))
    return [[name, `\${${site.port === null ? name : name.replace(/_\d+$/, '')}:-}`]];
  return value === '' && /^[A-Za-z_]\w*$/.test(name) ? [[name, `\${${name}:-}`]] : [];
}
