// The roles that a guest can have in a channel.

/** @type {Record<ChannelRole, string>} */
export const ROLES = { read: "Read", write: "Read and write", moderate: "Read, write and moderate" };
