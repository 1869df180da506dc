// The words of a notification for people, and how they are truncated to a service's limit.
import { stripVTControlCharacters } from 'node:util';
import type { IncidentEvent } from '@idunn/authority';
import { incidentTitle, remedyFor, withoutIds } from '@idunn/client/words';
import type { Refusal } from '@idunn/kernel';
import { commitIn, withoutPrinted } from '@idunn/kernel/messages';
import { maskUrlPasswords } from '@idunn/kernel/text';
import { incidentPlace, type NoticeLink, type PagePlace, serviceOfTarget, tabPlace } from './page-link.ts';

/**
 * The size limits of a message's parts, in UTF-8 bytes. The title and footer leave room for a detail within the
 * smallest limit, Discord's 2,000.
 */
const LIMITS = { title: 250, subject: 200, error: 400, output: 500, footer: 1_000 } as const;
const OUTPUT_LINES = 10;

/** The payload of a notification. It never contains a secret (F30). */
export interface IncidentNotice
  extends Pick<IncidentEvent, 'at' | 'target' | 'state' | 'incident' | 'code' | 'detail' | 'remedy'> {
  readonly schema: 'idunn.notice/v1';
  readonly fleet: string;
  /** The commit that is live, if the incident is about a service that has one. */
  readonly commit?: string;
  readonly commitSubject?: string;
  /** What happened to which app, as one line. */
  readonly summary?: string;
  /** The app's own error: that of the failed deployment, or else the last in its log. */
  readonly error?: string;
  /** The deployment that failed. */
  readonly transaction?: string;
  /** The address in the dashboard. If the dashboard has no domain, `howToOpen` says what to type instead. */
  readonly url?: string;
  readonly howToOpen?: string;
}

export type ChannelNotice = IncidentNotice | Message;

/** A notification for people. */
export interface Message {
  readonly title: string;
  /** The app's own error, and then what Idunn saw. Only this part is truncated to fit. */
  readonly detail: string;
  readonly place: PagePlace;
  /** The commit, and what to do. */
  readonly footer: readonly string[];
  readonly isUrgent: boolean;
}

export type LinkedMessage = Message & { readonly link: NoticeLink };

export type SubjectOf = (target: string, commit: string) => string | undefined;

export const commitText = (commit: string, subject?: string): string =>
  `${commit.slice(0, 7)} ${oneLine(subject ?? '', LIMITS.subject)}`.trim();

/** Says what happened to which app. The fleet's name comes last, because a phone shows only the beginning. */
export const titleOf = (fleet: string, target: string, what: string): string =>
  `${serviceOfTarget(target) ?? 'Server'}: ${what} [${fleet}]`;

/** Hides the password of a URL. Idunn redacts only the secrets that it knows, and an app may log others. */
const withoutPasswords = (text: string): string => maskUrlPasswords(text, '…');

/** The app's error for a notice. Redact it first, because a truncated secret is no longer recognized. */
export const errorText = (redacted: string): string => oneLine(withoutPasswords(redacted), LIMITS.error);

export function lastLinesText(redacted: string): string {
  const lines = withoutPasswords(printable(redacted)).split('\n').slice(-OUTPUT_LINES);
  return `Its last lines:\n${cut(lines.join('\n'), LIMITS.output)}`;
}

export function incidentMessage(notice: IncidentNotice, subjectOf: SubjectOf): Message {
  const { fleet, at, target, state, code, detail, remedy, error, transaction, commit, commitSubject } = notice;
  const title = titleOf(fleet, target, incidentTitle(code));
  const isOpen = state === 'opened';
  // An incident about a deployment also ends when another version goes live, which does not prove that version good.
  const isReplaced = code.includes('deployment');
  // Lost writes do not come back when their incident ends, so it is "Closed" and not "Resolved".
  const ending = isReplaced || code === 'writes-lost' ? 'Closed' : 'Resolved';
  const remedyWhenClosed = isReplaced ? 'Check the live version with idunn status SERVICE.' : 'Nothing.';

  // An incident about a deployment names a commit that is not live.
  const mentionedCommit = commitIn(detail);
  const otherCommit =
    mentionedCommit !== undefined && commit?.startsWith(mentionedCommit) ? undefined : mentionedCommit;

  // An error from the log may have another cause than the incident, so the notice says where it is from.
  const errorLines = error === undefined ? [] : [transaction === undefined ? `Last error in its log: ${error}` : error];
  const description = withoutIds(error === undefined ? detail : withoutPrinted(detail));
  return {
    title: isOpen ? title : `${ending}: ${title}`,
    detail: isOpen ? [...errorLines, description].join('\n') : `It was: ${description}`,
    place: incidentPlace(notice),
    footer: [
      ...(otherCommit === undefined ? [] : [`Commit: ${commitText(otherCommit, subjectOf(target, otherCommit))}`]),
      ...(commit === undefined ? [] : [`Live commit: ${commitText(commit, commitSubject)}`]),
      `${isOpen ? 'Reported' : 'Ended'}: ${at.slice(0, 16).replace('T', ' ')} UTC`,
      `What to do: ${remedyFor(serviceOfTarget(target) ?? target, isOpen ? remedy : remedyWhenClosed)}`,
    ],
    isUrgent: isOpen,
  };
}

export const imageCheckMessage = (fleet: string, target: string, why: Pick<Refusal, 'reason' | 'remedy'>): Message => ({
  title: titleOf(fleet, target, 'The check for new images failed'),
  detail: why.reason,
  place: tabPlace(target, 'overview'),
  footer: [`What to do: ${remedyFor(target, why.remedy)} Idunn checks again tomorrow.`],
  isUrgent: false,
});

export const testMessage = (fleet: string): Message => ({
  title: `Test message from Idunn [${fleet}]`,
  detail: 'Idunn will write here when a service or the server needs attention, and when that is over.',
  place: { path: '/notifications', label: 'Notifications' },
  footer: [],
  isUrgent: false,
});

/** Removes colours, control characters, and the marks that reverse the direction of text. */
const printable = (text: string): string =>
  stripVTControlCharacters(text)
    .replaceAll(/\r\n?|[\u2028\u2029]/g, '\n')
    .replaceAll(/[^\P{Cc}\n\t]|\p{Bidi_Control}/gu, '')
    .trim();

export const oneLine = (text: string, limitBytes: number): string =>
  cut(printable(text).replaceAll(/\s+/g, ' '), limitBytes);

/** Cuts out the middle, because a log names its error at the end. */
function cut(text: string, limitBytes: number): string {
  const bytes = Buffer.from(text);
  if (bytes.length <= limitBytes) return bytes.toString();
  const half = Math.floor((limitBytes - Buffer.byteLength(' … ')) / 2);
  return `${bytes.subarray(0, half).toString()} … ${bytes.subarray(-half).toString()}`.replaceAll('\ufffd', '');
}

export const paragraphs = (...texts: readonly string[]): string => texts.filter(Boolean).join('\n\n');

/** Cuts a message's parts so that, joined as paragraphs, they fit in `limitBytes`. The link is never cut. */
export function fitted(
  message: LinkedMessage,
  limitBytes: number,
): Readonly<Record<'title' | 'detail' | 'link' | 'footer', string>> {
  const title = oneLine(message.title, LIMITS.title);
  const link = 'url' in message.link ? message.link.url : printable(message.link.howToOpen);
  const footer = cut(printable(message.footer.join('\n')), LIMITS.footer);
  const room = limitBytes - Buffer.byteLength([title, '', link, footer].join('\n\n'));
  return { title, detail: cut(withoutPasswords(printable(message.detail)), room), link, footer };
}
