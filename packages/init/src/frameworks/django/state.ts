import { posix } from 'node:path';
import type { Facts } from '../../facts.ts';
import { findDependency } from '../../guess/dependencies.ts';
import { inTree } from '../../guess/state.ts';
import { serverDoubt, serverSigns } from '../../guess/state-signs.ts';
import type { AskedVariable } from '../../model.ts';
import { noUploads } from '../../postgres/database.ts';
import { emptyState, type SettingsState, withStore } from '../settings-state.ts';
import { BY_URL, ENGINE } from './postgres.ts';
import { type DjangoSetting, type DjangoSettings, pathOf, settingOf, valuesAfter, variableOf } from './settings.ts';

/** Matches the NAME of a database. Password validators have a NAME too, and are excluded. */
const NAME = /["']NAME["']\s*:\s*(?!\s|["'][\w.]*Validator["'])/g;
const LOGIN = /["'](?:HOST|USER|PASSWORD)["']\s*:\s*/g;
/** The database of a library, such as a task queue. */
const FURTHER_FILE = /["'](?:filename|path|database|db)["']\s*:\s*(?=[^\s].*\w\.(?:db|sqlite3?)["'])/gi;
const UPLOADS = /(?:File|Image)Field\(|\bdefault_storage\b|\bFileSystemStorage\(|\brequest\.FILES\b/;
const UPLOAD_PACKAGES = /^(?:pillow|wagtail.*|django-(?:cms|filer|oscar|ckeditor.*|summernote|avatar))$/;
const SERVERS: Readonly<Record<string, string>> = { postg: 'PostgreSQL', mysql: 'MySQL', oracle: 'Oracle' };

/** The databases and the uploads that Django's settings name. */
export function djangoState(
  facts: Facts,
  settings: DjangoSettings,
  hasPostgres: boolean,
): SettingsState & { readonly migrates: boolean; readonly asked: readonly AskedVariable[] } {
  const state = emptyState();
  const servers = new Map<string, string>();
  const [byUrl] = valuesAfter(settings.files, BY_URL);
  const names = valuesAfter(settings.files, NAME);
  for (const [index, engine] of valuesAfter(settings.files, ENGINE).entries()) {
    const name = names[index];
    const server = Object.entries(SERVERS).find(([part]) => engine.value.includes(part))?.[1];
    if (server !== undefined) servers.set(server, `${engine.where} names it`);
    else if (!hasPostgres && /sqlite|spatialite/.test(engine.value) && name !== undefined)
      addStore(state, settings, 'sqlite', name);
  }

  if (byUrl !== undefined && !hasPostgres && state.stores.length === 0) {
    const call = settingOf(settings, 'DATABASES')?.value ?? byUrl.value;
    const hasServer = servers.size > 0 || serverSigns(facts).some(({ name }) => name !== 'Redis');
    if (call.includes('sqlite:') || !hasServer) {
      const name = /["']([A-Z_]*_URL)["']/.exec(call)?.[1] ?? 'DATABASE_URL';
      const { id } = withStore(state, { kind: 'sqlite', path: 'db.sqlite3' }, `${byUrl.where} takes it from ${name}`);
      state.variables.push({ name, value: `sqlite:///{state-path:${id}}`, why: `read in ${byUrl.where}` });
    }
  }

  const migrates = hasPostgres || state.stores.some(({ kind }) => kind === 'sqlite');
  for (const file of valuesAfter(settings.files, FURTHER_FILE)) addStore(state, settings, 'sqlite', file);
  const media = settingOf(settings, 'MEDIA_ROOT');
  if (media !== null && hasPostgres && !hasUploads(facts)) state.guesses.push(noUploads('MEDIA_ROOT'));
  else if (media !== null) addStore(state, settings, 'files', media);
  else if (facts.texts.some(({ text }) => /\bmodels\.(?:File|Image)Field\(/.test(text))) {
    const what = 'a model has a file field and MEDIA_ROOT is not set, so uploads would go into the read-only release';
    state.doubts.push({ what, remedy: 'Set MEDIA_ROOT = BASE_DIR / "media", commit it, and run idunn init again.' });
  }

  // If Idunn keeps a database, any other ENGINE in the settings is an alternative, and gets no warning.
  if (!migrates) state.doubts.push(...[...servers].map(([name, because]) => serverDoubt({ name, because })));
  const login = !migrates && [...servers.keys()].join() === 'MySQL' ? valuesAfter(settings.files, LOGIN) : [];
  const asked = [...new Set(login.flatMap((setting) => variableOf(setting) ?? []))].map((name) => ({
    name,
    why: 'for its MySQL server, which Idunn does not run',
    isSecret: /PASS/.test(name),
  }));
  return { ...state, migrates, asked };
}

const hasUploads = (facts: Facts): boolean =>
  facts.texts.some(({ text }) => UPLOADS.test(text)) || findDependency(facts, UPLOAD_PACKAGES) !== null;

/** Adds a store for the path that a setting names, or a doubt if that path is no known place in the project. */
function addStore(
  state: SettingsState,
  settings: DjangoSettings,
  kind: 'sqlite' | 'files',
  setting: DjangoSetting,
): void {
  const { value, where } = setting;
  const name = variableOf(setting);
  if (name !== null) {
    const path = kind === 'sqlite' ? 'db.sqlite3' : 'media';
    const { id } = withStore(state, { kind, path }, `${where} takes it from ${name}`);
    state.variables.push({ name, value: { slot: `state-path:${id}` }, why: `read in ${where}` });
    return;
  }
  if (value.includes(':memory:')) return;
  const mount = inTree(pathOf(settings, setting) ?? '');
  if (mount !== null) {
    withStore(state, { kind, path: posix.basename(mount), mount }, `${where} names it`);
    return;
  }
  state.doubts.push({
    what: `${where} keeps data at ${value}, which is no known place in the project, so Idunn does not keep it`,
    remedy: 'Put it below BASE_DIR or take it from a variable, commit it, and run idunn init again.',
  });
}
