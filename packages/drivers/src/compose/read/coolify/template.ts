// Reads compose files that were written for Coolify. The rules are those of `serviceParser` in
// bootstrap/helpers/parsers.php of github.com/coollabsio/coolify. Pure.
import { generatedFormOf } from '@idunn/config';
import { parseDocument, visit } from 'yaml';
import { tableOf } from '../grants/findings.ts';
import { impliedVariables } from './defaults.ts';
import { overrideFor } from './override.ts';
import { serviceOf, type TemplateService } from './service.ts';
import { addressNames, sitesOf, type TemplateSite } from './sites.ts';

const ALIAS_LIMIT = 1_000;
const MOUNT_KEYS = ['content', 'is_directory', 'isDirectory', 'mode'];

export interface CoolifyTemplate {
  /** The files that had keys which Compose refuses, without those keys. */
  readonly cleaned: ReadonlyMap<string, string>;
  /** A further compose file, with what Coolify adds to each project. */
  readonly override: object;
  /** The texts of the mounts with `content`, by their source. */
  readonly contents: ReadonlyMap<string, string>;
  /** The variables that ask for a generated value, and those that ask for an address. */
  readonly generated: readonly string[];
  readonly addresses: readonly string[];
  /** The likeliest website comes first. */
  readonly sites: readonly TemplateSite[];
  /** Values that the file gives its own variables. Each may refer to those before it. */
  readonly implied: ReadonlyMap<string, string>;
  /** The file uses `COOLIFY_RESOURCE_UUID`, which under Coolify is the name of the Compose project. */
  readonly usesProjectName: boolean;
}

interface TemplateFile {
  readonly path: string;
  readonly cleaned: string | null;
  readonly services: readonly TemplateService[];
  readonly volumes: readonly string[];
  readonly references: readonly string[];
}

/**
 * Parses a template. Returns `null` for ordinary compose files, and for invalid YAML, which Compose explains better.
 * `isInDotEnv` says whether the repository sets a variable itself.
 */
export function parseTemplate(
  texts: ReadonlyMap<string, string>,
  isInDotEnv: (name: string) => boolean,
): CoolifyTemplate | null {
  const files = [...texts].flatMap(([path, text]) => parseFile(path, text) ?? []);
  if (files.length < texts.size) return null;
  const [first = ''] = texts.values();
  const services = files.flatMap((file) => file.services);
  const inherited = services.flatMap(({ environment }) => environment.filter(([, value]) => value === null));
  const used = [...files.flatMap((file) => file.references), ...inherited.map(([name]) => name)];
  const names = [...new Set(used)].filter((name) => !isInDotEnv(name));
  const sites = sitesOf(services, names, Number(/^# port: *(\d+)/m.exec(first)?.[1]) || null);
  const addresses = addressNames(sites, names).filter((name) => !isInDotEnv(name));
  const generated = [...new Set(names.flatMap(withSigningKey))];
  const cleaned = new Map(files.flatMap((file) => (file.cleaned === null ? [] : [[file.path, file.cleaned] as const])));
  // A `SERVICE_*` name alone does not prove a template. An ordinary file may use SERVICE_USER_ID or another machine's
  // SERVICE_URL_API, or give such a variable a default.
  const hasDefault = (name: string): boolean => [...texts.values()].some((text) => text.includes(`{${name}:-`));
  const isTemplate =
    cleaned.size > 0 ||
    /^# slogan: /m.test(first) ||
    generated.some((name) => !name.startsWith('SERVICE_USER_') && !hasDefault(name)) ||
    inherited.some(([name]) => addresses.includes(name)) ||
    sites.some(({ path, port }) => path !== '' && port !== null);
  if (!isTemplate) return null;
  const declared = files.flatMap(({ volumes }) => volumes);
  return {
    cleaned,
    override: overrideFor(services, declared),
    contents: new Map(services.flatMap(({ contents }) => contents)),
    generated,
    addresses,
    sites,
    usesProjectName: [...texts.values()].some((text) => text.includes('COOLIFY_RESOURCE_UUID')),
    implied: new Map([...impliedVariables(services)].filter(([name]) => !isInDotEnv(name))),
  };
}

function withSigningKey(name: string): readonly string[] {
  const form = generatedFormOf(name);
  return form === null ? [] : form.kind === 'token' ? [form.key, name] : [name];
}

function parseFile(path: string, text: string): TemplateFile | null {
  const document = parseDocument(text, { merge: true, uniqueKeys: false, logLevel: 'error' });
  if (document.errors.length > 0) return null;
  const references: string[] = [];
  const removed: string[] = [];
  try {
    const { services, volumes } = tableOf(document.toJS({ maxAliasCount: ALIAS_LIMIT }));
    visit(document, {
      Map(_, map) {
        const keys = map.has('target') && map.has('type') ? MOUNT_KEYS : ['exclude_from_hc'];
        removed.push(...keys.filter((key) => map.delete(key)));
      },
      Scalar(_, { value }) {
        for (const [, name] of String(value).matchAll(/\$\$|\$\{?(SERVICE_\w+)/g)) if (name) references.push(name);
      },
    });
    return {
      path,
      cleaned: removed.length === 0 ? null : document.toString({ lineWidth: 0 }),
      services: Object.entries(tableOf(services)).map(([name, one]) => serviceOf(name, tableOf(one))),
      volumes: Object.keys(tableOf(volumes)),
      references,
    };
  } catch {
    // The YAML has an alias without an anchor, or too many aliases.
    return null;
  }
}
