/** A volume at these paths of a container holds nothing that the next version needs. */
export const TEMPORARY_VOLUME = /^\/(?:tmp|var\/tmp|run|var\/run|var\/cache)(?:\/|$)/;
