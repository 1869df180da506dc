import { posix } from 'node:path';
import { yamlOrNone } from '../../declared/documents.ts';
import { declaredOf } from '../../declared/index.ts';
import { type Facts, textOf } from '../../facts.ts';
import { findDependency } from '../../guess/dependencies.ts';
import { uploadDoubts } from '../../guess/state-signs.ts';
import type { AskedVariable, Wishes } from '../../model.ts';
import { ASKED, type FoundDatabase } from '../../postgres/database.ts';
import { login, loginSlot } from '../../postgres/logins.ts';
import { gradleProduct } from '../../stacks/java/gradle.ts';
import { mavenModule } from '../../stacks/java/maven.ts';
import { emptyState, type SettingsState, withStore } from '../settings-state.ts';

type Property = readonly [key: string, value: string];
/**
 * Spring's properties by key. `name` is the variable that overrides a property: the one in its placeholder, or else the
 * one that Spring's relaxed binding derives from the key.
 */
export type SpringSettings = ReadonlyMap<string, Readonly<Record<'value' | 'file' | 'name', string>>>;

const ENDINGS = ['yaml', 'yml', 'properties'];

const resourcesOf = (facts: Facts): string =>
  `${gradleProduct(facts)?.project ?? mavenModule(facts) ?? ''}src/main/resources`;

/** The profile for production, or else that for PostgreSQL, if the project has a file for one. */
export const springProfile = (facts: Facts, { postgres }: Wishes): string | null =>
  ['production', 'prod', ...(postgres === false ? [] : ['postgres', 'postgresql'])].find((name) =>
    ENDINGS.some((ending) => textOf(facts, `${resourcesOf(facts)}/application-${name}.${ending}`) !== null),
  ) ?? null;

/** The properties in production. A placeholder is replaced by its default. Keys are in lower case, without dashes. */
export function springSettings(facts: Facts, profile: string | null): SpringSettings {
  const active = profile ?? settingsWith(facts, []).get('spring.profiles.active')?.value;
  return settingsWith(facts, active?.split(/, */) ?? []);
}

function settingsWith(facts: Facts, profiles: readonly string[]): SpringSettings {
  const names = ['application', ...profiles.map((profile) => `application-${profile}`)];
  const files = names.flatMap((name) => ENDINGS.map((ending) => `${resourcesOf(facts)}/${name}.${ending}`));
  return new Map(
    files.flatMap((file) =>
      documentsOf(file, textOf(facts, file) ?? '')
        .filter((properties) =>
          properties.every(([key, value]) => !key.endsWith('.on-profile') || profiles.includes(value)),
        )
        .flat()
        .map(([key, value]) => [
          key.toLowerCase().replaceAll('-', ''),
          {
            value: value.replaceAll(/\$\{[\w.-]+:([^}]*)\}/g, '$1'),
            file,
            name: /^\$\{([A-Z_\d]+):/.exec(value)?.[1] ?? key.toUpperCase().replaceAll('-', '').replaceAll('.', '_'),
          },
        ]),
    ),
  );
}

function documentsOf(file: string, text: string): readonly (readonly Property[])[] {
  // Malformed YAML is skipped here, because `deploymentFiles` reports it.
  if (!file.endsWith('.properties')) return yamlOrNone(text).map((document) => flattened('', document));
  return text
    .split(/^[#!]---\s*$/m)
    .map((part) =>
      [...part.matchAll(/^[ \t]*([\w.-]+)[ \t]*[=:][ \t]*(.*)/gm)].map(([, key = '', value = '']) => [
        key,
        value.trim().replaceAll('\\:', ':'),
      ]),
    );
}

function flattened(key: string, value: unknown): readonly Property[] {
  if (typeof value !== 'object') return [[key, typeof value === 'string' ? value : JSON.stringify(value)]];
  return Object.entries(value ?? {}).flatMap(([name, inner]) => flattened(key === '' ? name : `${key}.${name}`, inner));
}

/** The database of spring.datasource.url. A variable overrides that property to point to the store. */
export function springState(facts: Facts, settings: SpringSettings): SettingsState {
  const state = emptyState();
  const { value = '', file = '' } = settings.get('spring.datasource.url') ?? {};
  const because = `${file} names it`;
  const overrideUrl = (url: string) =>
    state.variables.push({ name: 'SPRING_DATASOURCE_URL', value: url, why: because });
  const [, sqlite, query = ''] = /^jdbc:sqlite:(?:file:)?([^:?]+)(\?.*)?$/.exec(value) ?? [];
  const [, h2, options = ''] = /^jdbc:h2:(?:file:)?([^:;]+)(;.*)?$/.exec(value) ?? [];
  const mount = posix.normalize(sqlite ?? '');
  // A relative SQLite file inside a declared volume keeps its path, so the URL needs no override.
  if (declaredOf(facts).volumes.some((volume) => !mount.startsWith('/') && mount.startsWith(`${volume.value}/`))) {
    withStore(state, { kind: 'sqlite', path: posix.basename(mount), mount }, because);
  } else if (sqlite !== undefined) {
    const { id } = withStore(state, { kind: 'sqlite', path: posix.basename(sqlite) }, because);
    overrideUrl(`jdbc:sqlite:{state-path:${id}}${query}`);
  } else if (h2 !== undefined) {
    const { id } = withStore(state, { kind: 'files', path: 'data' }, because);
    overrideUrl(`jdbc:h2:file:{state-path:${id}}/${posix.basename(h2)}${options}`);
    state.doubts.push({
      what: 'Idunn copies an H2 database as plain files, so a backup that is taken while it writes may be damaged',
      remedy: 'Rely on the backups of deployments, or take one after idunn down.',
    });
  } else if (/:mem(?:ory)?:/.test(value) || (value === '' && findDependency(facts, /^(?:h2|hsqldb|derby)$/) !== null)) {
    state.doubts.push({
      what: 'its database is in memory, so every deployment and restart empties it',
      remedy: 'To keep it, name a file in spring.datasource.url, commit it, and run idunn init again.',
    });
  }
  return state;
}

const UPLOAD_KEY = /^(?!spring\.|.*te?mp).*(?:upload|attachment).*(?:dir|directory|folder|path|location)$/;
const UPLOAD_PATH = /^(?:[a-z]:|\.|\/(?:opt|var|srv|home|data|usr|mnt))[/\\].*(?:upload|attachment)[\w/\\]*$/i;

/** Proposes a store for the upload directory that a property names, unless the deployment declares volumes. */
export function springUploads(facts: Facts, settings: SpringSettings): SettingsState {
  const state = emptyState();
  const property = [...settings].find(([key, { value }]) => UPLOAD_KEY.test(key) || UPLOAD_PATH.test(value));
  if (property === undefined || declaredOf(facts).volumes.length > 0)
    return { ...state, doubts: [...uploadDoubts(facts)] };
  const [key, { value, file, name }] = property;
  const why = `${file} has ${key} = ${value}`;
  const { id } = withStore(state, { kind: 'files', path: 'uploads', guess: why }, why);
  state.variables.push({ name, value: `{state-path:${id}}${value.endsWith('/') ? '/' : ''}`, why });
  return state;
}

/**
 * Matches properties that hold a secret. It excludes the password of a committed key store, and items of a list,
 * because a variable would replace the whole list.
 */
const SECRET = /^(?!server\.ssl|.*\.\d+\.|.*store\.?password)[\w.]*(?:password|secret|(?:secret|signing|cipher)key)$/;

/** The literal passwords and keys of the files, except those of a disabled feature or an embedded database. */
export function springSecrets(settings: SpringSettings): readonly AskedVariable[] {
  const hasServer = settings.get('spring.datasource.url')?.value.includes('://') === true;
  return [...settings]
    .filter(([key, { value }]) => SECRET.test(key) && !/^(?:null|true|false|\$\{.*|ENC\(.*)?$/.test(value))
    .filter(([key]) => settings.get(key.replace(/\w+$/, 'enabled'))?.value !== 'false')
    .filter(([key]) => hasServer || key !== 'spring.datasource.password')
    .map(([, { name, file }]) => ({ name, why: `its value in ${file} is public`, isSecret: true }));
}

/** The PostgreSQL database of spring.datasource.url, unless that names a server on another machine. */
export function springDatabase(facts: Facts, settings: SpringSettings, { postgres }: Wishes): FoundDatabase | null {
  const url = settings.get('spring.datasource.url')?.value ?? '';
  // If the URL is a placeholder, the deployment chooses the server. The JDBC driver then shows that it is PostgreSQL.
  const isPlaceholder = /^(?:jdbc:postgresql:\/\/)?\$\{/.test(url) && findDependency(facts, /^postgresql$/) !== null;
  const isLocal = isPlaceholder || /^jdbc:postgresql:\/\/(?:127\.0\.0\.1|[^./:]+)[:/]/.test(url);
  if (!(postgres ?? isLocal)) return null;
  const why = 'it overrides that property of spring.datasource';
  const place = `${loginSlot('host')}:${loginSlot('port')}/${loginSlot('database')}`;
  const value = `jdbc:postgresql://${place}?sslmode=${loginSlot('sslmode')}`;
  const variables = [
    { name: 'SPRING_DATASOURCE_URL', value, why },
    login('SPRING_DATASOURCE_USERNAME', 'user', why),
    login('SPRING_DATASOURCE_PASSWORD', 'password', why),
  ];
  return { because: isLocal ? 'spring.datasource.url names it' : ASKED, variables };
}
