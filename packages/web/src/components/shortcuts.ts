import { hasMark } from '@idunn/client/words';

/** The commands and settings that the page has a form for, by the title of its tab. */
const FORMS = [
  ['Settings', /idunn (?:offsite (?:init (?:URL|s3:)|backup)|webhook)|backup_schedule|memory_bytes/],
  ['Variables', /idunn env (?:set|unset)/],
  ['Domains', /idunn (?:domain (?:add|remove)|password set)/],
] as const;

export interface Shortcut {
  readonly title: (typeof FORMS)[number][0];
  /** The service that the command names. */
  readonly target: string | undefined;
}

/** Finds the tab in which the user can do what a message tells them to do on the command line. */
export function shortcutFor(text: string): Shortcut | undefined {
  const isOfSettings = hasMark(text, 'underSettings') || hasMark(text, 'addPreviews');
  const title = isOfSettings ? 'Settings' : FORMS.find(([, pattern]) => pattern.test(text))?.[0];
  const named = /idunn (?:edit|webhook|backup|(?:env|domain|password) [a-z]+) ([a-z\d][a-z\d-]*)/;
  return title && { title, target: named.exec(text)?.[1] };
}
