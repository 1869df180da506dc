/** Rewrites a remedy that names a flag of `idunn init` to name the page's field. */
export const onPage = (remedy: string): string =>
  remedy
    .replace(/^Give the command: .* -- /, 'Fill in “Start command”, for example ')
    .replace(/^Run init once for each: idunn init --repository/, 'Name one in “Directory”, such as')
    .replace('with --health /PATH', 'in “Health path”')
    .replace(/--state \S+(?: or --state \S+)?(?<![.,])/g, '“Data to keep”')
    .replace(': idunn init -- ', ' in “Start command”: ')
    .replace(': idunn init --overwrite -- COMMAND', ' in “Start command”.')
    .replace('run idunn try again', 'deploy again')
    .replace('run idunn init again', 'check again');
