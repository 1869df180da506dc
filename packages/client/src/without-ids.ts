/**
 * Replaces the id of a launch that exited or is awaited with “the app”. The id of an unknown writer is kept, because
 * `takeover` asks for it.
 */
export const withoutLaunchIds = (text: string): string =>
  text
    // Earlier releases stored this wait with the lease's number.
    .replaceAll(/(?<=to be active) under epoch \d+/g, '')
    .replaceAll(/(?<=\b[Tt]he )process (?:of )?act-[0-9a-f]{8,}/g, 'app')
    .replaceAll(/act-[0-9a-f]{8,}(?= (?:to|has said|has stopped|failed)\b)/g, 'the app');

/** An actor's display name. For `login:ada/page:grace` it is `grace`, the person whom Ada gave access to the page. */
export const nameOfActor = (actor: string): string =>
  /^(?:idunn|continuity|watch|poll|policy|region)$/.test(actor)
    ? 'Idunn'
    : actor.replace(/^.*?\/page:|^(?:user|login|person):|\/page$/g, '');

/** Names people and shortens commits in a message of the daemon. An id stays only in a command, which needs it. */
export const withoutIds = (message: string): string =>
  withoutLaunchIds(message)
    .replaceAll('a copy of the state', 'a copy of the data')
    .replaceAll(/ \(tx-[0-9a-f]{8,}\)/g, '')
    .replaceAll(/(?<=^|\s)(?<!idunn [a-z]+ )tx-[0-9a-f]{8,}(?![\w-])/g, (_, at) => `${at ? 'an' : 'An'} operation`)
    .replaceAll(/(?<=\b(?:by|of) )(?:user|login|person):[\w.-]+(?:\/page(?::[\w.-]+)?)?/g, nameOfActor)
    .replaceAll(/(?<=\b(?:commit|deployment of) )([0-9a-f]{7})[0-9a-f]+\b/g, '$1');
