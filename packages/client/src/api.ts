/** The API's version. A client and a daemon with different versions refuse each other explicitly. */
export const API_VERSION = 1;

/** The header that every response carries. */
export const API_HEADER = 'idunn-api';

/** The header in which a command names its checkpoint, so that the daemon knows which changes are its own. */
export const CHECKPOINT_HEADER = 'idunn-checkpoint';

/** The header in which the `--host` bridge names the restricted ssh key that made the request. */
export const KEY_HEADER = 'idunn-key';

/** The header in which the bridge says when that key was added, in milliseconds since 1970. */
export const KEY_ADDED_HEADER = 'idunn-key-added';

/**
 * In an operator's request, the member of the region that is to answer it instead of the service's home. In a response,
 * the other member that did answer.
 */
export const MEMBER_HEADER = 'idunn-member';
/** The value of `MEMBER_HEADER` that means the machine which receives the request, whatever its name. */
export const THIS_MEMBER = '.';

/** Where the relay of `idunn open` sends a browser's request; the header holds the relay's port and the real path. */
export const PAGE_RELAY = { path: '/v1/page/relay', header: 'idunn-relayed' } as const;

/** File name of the operator's socket in the runtime directory. */
export const OPERATOR_SOCKET = 'operator.sock';

/** The directory next to the releases that holds a copy of each revocation. */
export const REVOCATIONS = '.revoked';

/** Linux stores a socket's path in 108 bytes, including the terminating zero. */
export const SOCKET_PATH_LIMIT_BYTES = 107;

/** The exit status of a daemon under systemd after `idunn fleet down`, so that its unit does not restart it. */
export const FLEET_ENDED_STATUS = 79;
