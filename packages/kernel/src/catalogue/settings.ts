import { MARKS } from '../messages/index.ts';
import { entries, systemRetryable, userFinal, userRetryable } from './entry.ts';

export const settingsErrors = entries({
  'binding-not-written': userRetryable({
    reason: 'The daemon could not change the binding’s file.',
    remedy: 'Let the daemon’s user write the file and its directory, and run the command again. Or edit it by hand.',
  }),
  'variable-has-slot': userFinal({
    reason: 'Idunn fills the variable in at each start, with a port, a path or an address that it chooses.',
    remedy: 'Leave it as it is, or edit the binding. To replace or remove it all the same, add --force.',
  }),
  'variable-shared': userFinal({
    reason: 'The variable gets its value from a shared one.',
    remedy: 'Change it for all services with idunn env set --shared. For a value of its own, add --force.',
  }),
  'shared-not-set': userRetryable({
    reason: 'This machine has no such shared variable or Git credential.',
    remedy: 'Run idunn env list --shared or idunn secret git list to see what it has.',
  }),
  'shared-in-use': userRetryable({
    reason: 'Services still use the shared variable or Git credential.',
    remedy: 'Take it from each of them, and remove it then.',
  }),
  'variable-required': userFinal({
    reason: 'The recipe requires the variable, so no deployment would work without it.',
    remedy: 'Give it another value, which may be empty. Or take it out of required_environment, deploy, and unset it.',
  }),
  'domain-taken': userFinal({
    reason: 'Another service or the dashboard has the domain.',
    remedy: 'Choose another name, or remove it there first.',
  }),
  'previews-not-allowed': userFinal({
    reason: 'The binding allows no previews.',
    remedy: `${MARKS.addPreviews} with a \`domain\` to it.`,
  }),
  'preview-unknown': userFinal({ reason: 'The branch has no preview.', remedy: 'Run idunn preview list.' }),
  'preview-limit': userFinal({
    reason: 'There is no room for another preview.',
    remedy: 'Remove one with idunn preview down, or raise previews.max.',
  }),
  'preview-name-taken': userFinal({
    reason: 'Something else has a name that the preview needs.',
    remedy: 'Rename the branch, or remove what has the name.',
  }),
  'preview-domain-shared': userFinal({
    reason: 'Browsers could give production’s cookies to a preview.',
    remedy: 'Give previews another registered domain. If you trust every branch, set same_site = true in [previews].',
  }),
  'request-password-needed': userFinal({
    reason: 'This site needs a user name and a password.',
    remedy: 'Load the page again, and enter those that its owner gave you.',
  }),
  'request-password-busy': userRetryable({
    reason: 'Too many passwords are waiting to be checked.',
    remedy: 'Send the request again in a moment.',
  }),
  'request-login-needed': userFinal({
    reason: 'This site admits only people who have logged in.',
    remedy: 'Open it in a browser. For a program, its owner opens a path with idunn domain login --open.',
  }),
  'request-login-failed': userFinal({
    reason: 'The browser did not bring a valid ticket from the dashboard, or did not keep the site’s cookie.',
    remedy: 'Allow cookies, and open the site’s front page again. If that fails too, check the server’s clock.',
  }),
  'request-login-foreign': userFinal({
    reason: 'A page of another origin has sent this request with the visitor’s login.',
    remedy: 'Send it from the site’s own pages, or to a path that idunn domain login --open has opened.',
  }),
  'route-login-unavailable': userRetryable({
    reason: 'This site requires a login, and its router knows no dashboard at which people could log in.',
    remedy: 'Its owner runs idunn dashboard domain NAME, or finds the cause with idunn doctor.',
  }),
  'visit-address-foreign': userFinal({
    reason: 'The dashboard returns a visitor only to a known address of a website that requires a login.',
    remedy: 'Open the website by an address that idunn domain list shows. If it has no domain, add one.',
  }),
  'route-in-maintenance': userRetryable({
    reason: 'The service is down for maintenance; the request was not sent.',
    remedy: 'Send the request again later.',
  }),
  'wake-failed': userRetryable({
    reason: 'The service was asleep, and did not start again.',
    remedy: 'Try again later. Its operator sees the cause with idunn status and idunn logs.',
  }),
  'route-feature-unsupported': userFinal({
    reason: 'Maintenance, passwords and the access log need an HTTP route that Idunn’s own router carries.',
    remedy: 'Use the means of the proxy that carries the route. idunn down stops any service.',
  }),
  'route-settings-not-written': systemRetryable({
    reason: 'The settings of a route could not be saved, and nothing was changed.',
    remedy: 'Check the free space and the permissions of the state directory, and run the command again.',
  }),
  'error-pages-unusable': userFinal({
    reason: 'The directory that service.error_pages names holds no page, or one that is too large.',
    remedy: 'Put 502.html, 503.html, 504.html or maintenance.html there, each of at most 256 KiB.',
  }),
  'deployment-under-way': userRetryable({
    reason: 'Another command is at work on the service, so it is not settled which commit serves.',
    remedy: 'Run the command again when that has ended, or add --no-restart to only save the change.',
  }),
});
