/** A headline with a tick must not hide the warnings below it. */
export const withWarningCount = (headline: string, count: number): string =>
  count === 0 ? headline : `${headline} ${count === 1 ? 'Read the warning' : `Read the ${count} warnings`} below.`;
