import { readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { NginxSettings } from '@idunn/config';
import { type Outcome, ok, refusal, refused } from '@idunn/kernel';
import { namesIn } from '@idunn/system/files';
import { runProxy } from '../proxies/program.ts';
import type { NginxContext, NginxPlaces } from './places.ts';
import type { Rendered } from './render.ts';
import { quoted } from './syntax.ts';

const INCLUDE = /#.*|\binclude\s+(?:"([^"]+)"|'([^']+)'|([^\s;]+))\s*;/g;
export const CONTEXTS: readonly NginxContext[] = ['stream', 'http'];

/** Replaces the line of nginx's main file that includes a context's fragments. Returns `null` if there is none. */
export function withInclude(text: string, settings: NginxSettings, context: NginxContext, by: string): string | null {
  const replaced = text.replace(INCLUDE, (line, double?: string, single?: string, bare?: string) => {
    const path = resolve(dirname(settings.configuration), double ?? single ?? bare ?? '');
    return path === join(settings[context], '*.conf') ? by : line;
  });
  return replaced === text ? null : replaced;
}

export function includeRemedy(settings: NginxSettings, context: NginxContext): string {
  const line = `include ${settings[context]}/*.conf;`;
  return `Make that directory, and put "${line}" into the ${context} block of ${settings.configuration}.`;
}

/** Runs `nginx -t` on the operator's whole configuration plus these fragments, before they are installed. */
export async function validate(places: NginxPlaces, rendered: Rendered): Promise<Outcome<'valid'>> {
  const { settings, name } = places;
  // The test files go beside the main file, because relative paths start from its directory.
  const draft = (part: string): string => join(dirname(settings.configuration), `.${name}.${part}.trial`);
  try {
    let main = await readFile(settings.configuration, 'utf8');
    for (const context of CONTEXTS) {
      const [own, text] = [places.fragment(context), rendered[context]];
      await writeFile(draft(context), text ?? '', { mode: 0o600 });
      const names = (await namesIn(settings[context])).filter((one) => /^[^.].*\.conf$/.test(one));
      const files = [...new Set([own, ...names.map((one) => join(settings[context], one))])].sort();
      const lines = files.map((file) => `include ${file === own ? quoted(draft(context)) : JSON.stringify(file)};`);
      const replaced = withInclude(main, settings, context, lines.join(' '));
      if (replaced === null && text !== null) {
        const remedy = includeRemedy(settings, context);
        return refused(refusal('nginx-configuration-refused', `nginx would not read ${own}.`, { remedy }));
      }
      main = replaced ?? main;
    }

    await writeFile(draft('main'), main, { mode: 0o600 });
    const tried = await runProxy(settings, '-t', '-c', draft('main'));
    // If two servers have the same name, nginx only warns and ignores the second. So that warning counts as a failure.
    const heads = (rendered.http ?? '').match(/listen .*\n.*/g) ?? [];
    const conflict = [...tried.said.matchAll(/conflicting server name "([^"]+)" on \S+:(\d+)[^;]*/g)].find(
      ([, host, port]) => heads.some((head) => head.includes(`:${port}`) && head.endsWith(`server_name ${host};`)),
    );
    if (tried.ok && conflict === undefined) return ok('valid');
    const message = (conflict?.[0] ?? tried.said).replaceAll(draft('main'), settings.configuration);
    return refused(refusal('nginx-configuration-refused', `nginx -t says: ${message}`));
  } finally {
    for (const part of ['main', ...CONTEXTS]) await rm(draft(part), { force: true });
  }
}
