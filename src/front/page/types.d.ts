// Types that the page's modules share. Only tsc reads this file. docs/openapi.json describes the API's fields.

// --- rendering

type Children = import("preact").ComponentChildren;
type FieldEvent = Event & { currentTarget: HTMLInputElement };

/** A value in an `html` template. The function type gives inline event handlers their parameter type. */
type TemplateValue = Children | ((event: FieldEvent) => unknown);

/** The props of a top-level view. `route` holds the segments of the URL fragment after the view's name. */
type ViewProps = { route: string[] };

type Bytes = Uint8Array<ArrayBuffer>;

// --- requests

type Query = Record<string, string | number | null | undefined>;

/** One page of a listing, with its items in the field `Name`. */
type ListingPage<Name extends string, Item> = Record<Name, Item[]> & { cursor: string | null };

/** The events of /v1/events, by type. "lagged" means that events may have been missed. */
interface ServerEvents {
    annotation: { id: string; channel: string; link: string | null };
    author: object;
    cluster: ClusterState;
    /** The page generates this event when the stream opens or fails. */
    connection: { isOpen: boolean };
    event: ClusterEvent;
    lagged: object;
    moderation: { channel: string };
    /** The page generates this event when its data stops or starts being current. */
    stale: boolean;
    /** The page generates this event when it cannot update its copy of the notes. */
    syncError: Error;
}

type ServerEventListener = (type: keyof ServerEvents, data: unknown) => void;

/** All fields but `signed_in` are absent while the browser is signed out. `person` is present only for a guest. */
interface Session {
    signed_in: boolean;
    /** The browser is signed out because its token no longer exists. */
    revoked?: boolean;
    name?: string;
    role?: string;
    roaming?: boolean;
    guest_node?: boolean;
    keyspaces?: string[];
    prefix?: string;
    person?: { id: string; name: string };
}

// --- cluster

interface ClusterState {
    state: "healthy" | "degraded" | "critical" | "cut_off";
    sentence: string;
    progress: { done: number; total: number } | null;
    answered_by: number | null;
    nodes: ClusterNode[];
    keyspaces: KeyspaceHealth[];
}

interface ClusterNode {
    node_id: number;
    state: "up" | "syncing" | "leaving" | "failed" | "down" | "unheard";
    reason: string;
    http_address: string;
    peer_address: string;
    voter: boolean;
    zone: string | null;
    version: string | null;
    down_reason: string | null;
    leaving: boolean;
    slow_disk: boolean;
    damage: { description: string } | null;
    slots_in_sync: number;
    slots_target: number;
    slots_awaited: number;
}

interface KeyspaceHealth {
    name: string;
    mode: "strong" | "optimistic";
    served: boolean;
    may_fail: number;
    primary_nodes: number[];
    reason: string;
}

interface ClusterEvent {
    number: number;
    kind: string;
    node_id: number | null;
    time: string;
    /** The event happened at an unknown time before `time`. */
    late?: boolean;
    sentence: string;
}

interface NamedToken {
    name: string;
    role: string;
    made: string;
    keyspaces?: string[];
    prefix?: string;
    scripts?: boolean;
    pubsub?: string;
}

interface Placement {
    strategy: "full" | "consistent";
    replication_factor: number;
    copies: number;
}

interface Peer {
    store_id: string;
    node_id: number | null;
    address: string;
    heard_ms: number | null;
}

interface PeerList {
    self: { node_id: number | null };
    peers: Peer[];
}

/** The samples of one metric, oldest first. A sample is null if nothing was measured. */
type Samples = (number | null)[];

interface MetricsHistory {
    time: string;
    step_seconds: number;
    series: Record<string, Samples>;
}

/** The reports of the members that have answered, and the IDs of the others. */
type NodeReports<Report> = { nodes: (Report & { node_id: number })[]; missing: number[] };

/** A field that holds bytes. Those that are not UTF-8 are in the second form. */
type BytesField<Name extends string> = Partial<Record<Name | `${Name}_base64`, string>>;

interface SlowCommand extends BytesField<"client_name"> {
    time: string;
    microseconds: number;
    words: BytesField<"word">[];
    address: string;
}

type CommandTotal = { name: string; calls: number; failed: number; microseconds: number };

// --- keys

type UsageSum = { keys: number; bytes: number; keys_without_ttl: number; bytes_without_ttl: number };

type LargeKey = BytesField<"key"> & { type: string; bytes: number; has_ttl: boolean };

interface UsagePage {
    groups: (UsageSum & BytesField<"prefix"> & { type: string })[];
    largest: LargeKey[];
    pause_ms: number;
    slots: number;
    slots_done: number;
    cursor: string | null;
}

interface Keyspace {
    name: string;
    mode: "strong" | "optimistic";
    family?: boolean;
    signed?: boolean;
    first_wins?: boolean;
    paused?: boolean;
}

interface ListedKey {
    key?: string;
    key_base64?: string;
    etag: string;
    type: string;
    size: number;
    ttl_ms?: number;
    /** The number of a collection's items, if it is known. */
    count?: number;
}

interface KeyPage {
    sorted?: boolean;
    keys: ListedKey[];
    prefixes?: { prefix?: string; prefix_base64?: string }[];
    cursor: string | null;
}

type RedisCommand = (string | number)[];

type RedisReply = string | bigint | null | Error | RedisReply[];

type VersionJson = { state: string; expires?: string } & ({ value: string } | { value_base64: string });

interface ValueVersion {
    bytes: Bytes;
    state?: string;
    expires?: string | null;
}

/** A key with its value. `conflicts` holds the concurrent versions that a plain read does not return. */
type LoadedRecord = ValueVersion & KeyState & { conflicts: ValueVersion[] };

/** What the user sees of a key. `type` is "none", and `etag` null, if the key does not exist. */
interface KeyState {
    type: string;
    etag: string | null;
    expires?: string | null;
    /** The value of a string, unless it is too large to display. */
    bytes?: Bytes;
    /** The length of a string that is too large to display. */
    size?: number;
    /** The number of a collection's items. */
    count?: number;
}

type CollectionSummary = KeyState & { count: number };

/** The new TTL in seconds. Null removes the TTL, and undefined leaves it as it is. */
type TtlChange = number | null | undefined;

// --- annotations

interface Link {
    original: string;
    identity: string;
    name: string | null;
    keys?: string[];
}

interface NoteContent {
    text: string;
    /** The first line of `text` is the title of the link. */
    has_title?: boolean;
    rating: number | null;
    tags: string[];
}

interface AnnotationVersion extends NoteContent {
    version: string;
    modified: string;
}

/** A version in a format that this node cannot decode. */
interface UnreadableVersion {
    version: string;
    modified?: undefined;
}

interface Annotation extends AnnotationVersion {
    id: string;
    channel: string;
    link: Link;
    author: string;
    author_name?: string | null;
    replies_to: string | null;
    via?: string | null;
    signed_by?: string | null;
    created: string;
    state?: "stable" | "tentative";
    write?: string;
    /** Set by the page: the pass in which the node last listed the note (offline/merge.js). */
    pass?: string;
    /** Set by the page on a note whose content comes from the outbox. */
    change?: Change;
    conflicts?: (AnnotationVersion | UnreadableVersion)[];
    conflicts_total?: number;
}

interface NoteFilter {
    channel?: string | null;
    link?: Link;
    author?: string;
    answers_to?: string | null;
    tag?: string;
    q?: string;
}

type ListedLink = { latest: Annotation; notes: Annotation[] };

type Tag = { name: string; annotations: number };

interface LinkSummary {
    title: string | null;
    annotations: number;
    rating: number | null;
    ratings: number;
}

interface LostChannel {
    name: string;
    /** Only a guest peer reports "revoked". A browser whose token is revoked is signed out. */
    reason: "banned" | "removed" | "deleted" | "revoked";
}

interface ChannelList {
    author: string | null;
    author_name?: string | null;
    channels: { name: string; annotations: number; role: ChannelRole }[];
    nearby?: string[];
    lost?: LostChannel[];
}

/** A Web Annotation collection that embeds its first page, or one page of a collection. */
interface AnnotationDocument {
    id: string;
    first?: AnnotationDocument;
    items?: object[];
    next?: string;
}

// --- offline use

interface ChannelChanges {
    name: string;
    role: ChannelRole;
    cursor?: string;
    reset: boolean;
    behind: boolean;
    lagging?: boolean;
    expired: boolean;
    more: boolean;
    annotations?: Annotation[];
    unchanged?: string[];
    deleted?: string[];
    hidden?: string[];
}

interface Changes extends Omit<ChannelList, "channels"> {
    channels: ChannelChanges[];
    deleted_channels?: string[];
    muted: string[];
    names: Record<string, string | null>;
    names_version: string;
    more: boolean;
}

type ChannelState = { cursor: string; pass: string; isInPass?: boolean; isRecovering?: boolean; isExpired?: boolean };

/** The last version of a note that the user has deleted. */
type Deletion = Pick<Annotation, "id" | "channel" | "link" | "modified" | "write"> & { watchedUntil?: number };

/** Everything in the copy except the notes. */
interface SyncState {
    /** A random id that is replaced whenever the copy changes. */
    revision: string;
    user: string;
    /** The authors that have been signed in since the copy was made. */
    authors: string[];
    channelList: (Omit<ChannelList, "channels"> & { channels: { name: string; role: ChannelRole }[] }) | null;
    channels: Map<string, ChannelState>;
    muted: string[];
    names: Changes["names"];
    namesVersion: string;
    deletions: Deletion[];
    /** The keys of the user's own notes that a moderator has hidden. */
    hidden?: string[];
    hasMore: boolean;
    /** The Unix time in milliseconds at which the copy was last complete, or 0. */
    updated: number;
}

/** A change to the copy with the revision `base`. Null removes a note. */
type CopyPatch = { base: string; sync: SyncState; notes: Map<string, Annotation | null> };

/** An entry of the outbox. As a content, null means that the note does not exist. */
interface Change extends Pick<Annotation, "id" | "channel" | "link" | "replies_to" | "modified"> {
    /** A random id that is replaced whenever the user changes the note again. */
    revision: string;
    content: NoteContent | null;
    /** The contents that the change may overwrite, starting with the one that the user saw first. */
    replaces: (NoteContent | null)[];
    /** The Unix time in milliseconds of the first request that may have created the note. */
    firstSent?: number;
    /** The user wants the note although it was deleted on another device. */
    undelete?: boolean;
    /** Present if the change gives back what the node has lost. */
    offer?: { write?: string; created?: string; via?: string };
    /** Why the node did not apply the change. `theirs` is present for a conflict. */
    problem?: { message: string; theirs?: NoteContent | null };
}

/** The global scope of a service worker. TypeScript cannot load its own types for it together with those of the DOM. */
interface ServiceWorkerScope {
    registration: ServiceWorkerRegistration;
    clients: { claim(): Promise<void> };
    skipWaiting(): Promise<void>;
    addEventListener(type: string, listener: (event: ServiceWorkerEvent) => void): void;
}

interface ServiceWorkerEvent {
    request: Request;
    waitUntil(task: Promise<void>): void;
    respondWith(response: Promise<Response>): void;
}

// --- people

type ChannelRole = "read" | "write" | "moderate";

interface Invitation {
    id: string;
    channels: string[];
    role: ChannelRole;
    name: string;
    person: string | null;
    expires: string;
}

interface Person {
    id: string;
    name: string;
    revoked: boolean;
    channels: { name: string; role: ChannelRole; banned: boolean }[];
    credentials: { id: string; kind: "token" | "device"; created: string }[];
}

interface ModerationList {
    bans: { author: string; author_name: string | null }[];
    hidden: { id: string; author: string; author_name: string | null; link: string | null; text: string | null }[];
}
