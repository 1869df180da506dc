// Which segments of a path may be shown. Each word also stands for its plural with an s.
const setOf = (words: string): ReadonlySet<string> => new Set(words.split(/\s+/).flatMap((one) => [one, `${one}s`]));

/** What follows one of these is usually the name of a page, and no token. */
export const SECTIONS = setOf(`about account admin api app article asset blog categories category dashboard guide help
  news page post product setting shop static tag topic wiki`);

/** Words that many apps have in their routes. */
export const ROUTE_WORDS = setOf(`accept activate activity add all analytics archive atom attachment auth avatar billing
  book booking by calendar callback cancel cart change chat check checkout comment complete config confirm confirmation
  contact count create css csv current customer data delete detail doc document done download edit email embed entries
  event export faq favicon feed file form graphql group health healthz history home hook html image img import in inbox
  index info invitation invite invoice issue item job join js json latest link list log login logout mail manifest me
  media member message metric new next note notification oauth oauth2 order org out overview password payment pdf photo
  plan preview price print profile project public raw recent register report reset result review robots rpc rss search
  security session share show sign signin signup sitemap sso stat status stock subscription summary task team ticket
  todo token trpc unsubscribe up update upload user verify version video view webhook wp xml`);
