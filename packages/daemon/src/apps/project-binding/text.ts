// The text of a project's binding, from its draft to its later edits.
import type { ChangeProjectRequest, DraftProjectRequest } from '@idunn/client';
import { type BindingDocument, type ListenAddress } from '@idunn/config';
import { tomlOf, withoutCommentLines, withSetting } from '@idunn/config/toml';
import { DAILY_BACKUPS, listOf, quoted, ROLL_BACK, rehearsalText } from '@idunn/init';
import { MARKS } from '@idunn/kernel/messages';
import { withListen } from '../domains/edit.ts';
import { DRAFT_LINE } from './stage.ts';

/** With `originLines`, the commits come from a Git server. */
export type ProjectDraft = DraftProjectRequest & {
  readonly originLines?: readonly string[];
  readonly closesOtherPorts?: true;
  readonly publicImages?: true;
};

const PUSHED_SOURCE = [
  '# idunn up in a clone pushes its commit. To follow a Git server too, add origin, ref and deploy_on_push.',
  '[source]',
  'push = true',
];

const PUBLIC_IMAGES = [
  '# A template gets no registry login, no image that only this machine has, and no build.',
  'public_images = true',
];

/** The text of a draft binding. A draft grants nothing, so it cannot be deployed. */
export function draftText(target: string, request: ProjectDraft, stateRoot: string): string {
  const { commit, files = [], dockerfile, profiles = [] } = request;
  const lines = [
    `# ${MARKS.generated} idunn up. All fields: docs/reference/binding.md.`,
    'schema = "idunn.binding/v1"',
    `target = ${quoted(target)}`,
    ...(request.machine === undefined ? [] : [`node = ${quoted(request.machine)}`]),
    '',
    ...(request.originLines === undefined ? PUSHED_SOURCE : ['[source]', ...request.originLines]),
    `minimum_revision = ${quoted(commit)}`,
    '',
    `# Backups: ${DAILY_BACKUPS}. idunn offsite init sends them off this machine.`,
    '[state]',
    `root = ${quoted(stateRoot)}`,
    'backup_schedule = "0 3 * * *"',
    'backup_keep = 7',
    '',
    rehearsalText(true),
    '',
    ROLL_BACK,
    '',
    '[compose]',
    ...(request.closesOtherPorts ? ['other_ports = "closed"'] : []),
    ...(request.publicImages ? PUBLIC_IMAGES : []),
    ...(files.length === 0 ? [] : [`files = ${listOf(files)}`]),
    ...(dockerfile === undefined ? [] : [`dockerfile = ${quoted(dockerfile)}`]),
    ...(profiles.length === 0 ? [] : [`profiles = ${listOf(profiles)}`]),
  ];
  return `${DRAFT_LINE}${lines.join('\n')}\n`;
}

/**
 * The setting that restarts a hung project. It is written only with a declared health path, because an error on `/` is
 * no reason to restart the databases.
 */
const RESTART_IF_HUNG = ['continuity', 'failed_after_ms', '60_000'] as const;
export const HUNG_AFTER_MS = 60_000;

type Setting = readonly [table: string, key: string, value: string | null];

/**
 * Applies a request to the binding's text. `listen` is the address that was chosen for `request.route`. All other lines
 * of the binding stay.
 */
export function changedText(
  bound: BindingDocument,
  request: ChangeProjectRequest,
  listen: ListenAddress | undefined,
): string {
  const { binding, document } = bound;
  const { files, dockerfile, website, health, grants = [], untracked = {}, removedFiles = [], route } = request;
  const granted = binding.compose?.grants ?? [];
  const settings: Setting[] = [];
  const set = (table: string, key: string, value: unknown): void =>
    void settings.push([table, key, value === undefined ? null : tomlOf(value)]);
  if (files !== undefined || dockerfile !== undefined) {
    set('compose', 'files', files?.length ? files : undefined);
    set('compose', 'dockerfile', dockerfile);
    if (dockerfile === undefined) set('compose', 'servers', undefined);
  }
  if (request.commit !== undefined) set('source', 'minimum_revision', request.commit);
  if (website !== undefined) set('compose', 'website', website);
  if (request.followTags !== undefined) set('compose', 'follow_tags', request.followTags ?? undefined);
  if (request.profiles !== undefined) set('compose', 'profiles', request.profiles);
  if (request.leaveOut !== undefined)
    set('compose', 'leave_out', request.leaveOut.length > 0 ? request.leaveOut : undefined);
  if (request.takeOver !== undefined) set('compose', 'take_over', request.takeOver ?? undefined);
  if (health !== undefined) set('compose', 'health', health);
  if (health !== undefined && (binding.compose?.health ?? binding.continuity.failed_after_ms) === undefined)
    settings.push(RESTART_IF_HUNG);
  if (grants.some((grant) => !granted.includes(grant))) set('compose', 'grants', [...new Set([...granted, ...grants])]);
  if (Object.keys(untracked).length + removedFiles.length > 0) {
    const entries = Object.entries({ ...binding.compose?.untracked, ...untracked }).flatMap(([path, how]) =>
      removedFiles.includes(path) ? [] : [[path, 'variables' in how ? how.variables : how]],
    );
    set('compose', 'untracked', Object.fromEntries(entries));
  }
  if (request.keepsLfsPointers) set('source', 'lfs_pointers', 'keep');
  if (listen !== undefined && binding.route === undefined) set('route', 'listen', listen);
  if (route?.protocol === 'tcp') set('route', 'protocol', 'tcp');
  else if (listen !== undefined && binding.route === undefined) set('route', 'compress', true);
  const moved = listen && binding.route ? withListen(bound, null, listen) : document.text;
  const text = settings.reduce((edited, setting) => withSetting(edited, ...setting), moved);
  return request.completes === true ? withoutCommentLines(text, DRAFT_LINE) : text;
}
