import { entries, systemRetryable, userFinal } from '../entry.ts';

export const proxiesErrors = entries({
  'proxy-records-unusable': systemRetryable({
    reason: 'The file in which Idunn records the routes of a proxy cannot be read or written.',
    remedy: 'Free space on its disk. If the file is damaged, delete it and run idunn restart for each service.',
  }),
  'route-driver-unable': userFinal({
    reason: "The binding asks for something that the route's driver cannot do.",
    remedy: 'Change or remove the field that is named, or choose another route.driver.',
  }),
  'route-driver-changed': userFinal({
    reason: 'The service is served through one route driver, and its binding names another.',
    remedy: 'Put route.driver back. Or run idunn down SERVICE and then idunn up SERVICE; nothing serves in between.',
  }),
  'proxy-unreachable': systemRetryable({
    reason: 'The proxy that carries the route is down, or does not answer Idunn.',
    remedy: 'Start the proxy, or check its table in fleet.toml. Waiting work then resumes.',
  }),
  'proxy-lagging': systemRetryable({
    reason: 'The proxy does not serve what Idunn published.',
    remedy: 'Read the log of the proxy, fix its configuration, and reload it. Waiting work then resumes.',
  }),
  'proxy-edited': systemRetryable({
    reason: 'Somebody changed what Idunn keeps in the proxy.',
    remedy: 'Undo the change, or delete the edited file, and Idunn writes it again. Waiting work then resumes.',
  }),
  'driver-unavailable': userFinal({
    reason: 'The binding names a driver that cannot be used on this machine.',
    remedy: 'Run idunn doctor, which says what the driver lacks, or choose another driver.',
  }),
});
