// The types of the server's answers, which `../answer.rs` makes. Only the type checker reads this.

/**
 * The first rows of a list.
 * @template T
 * @typedef {{rows: T[], total: number}} Page
 */

/**
 * The signs on a resource or a group.
 * @typedef {object} Marks
 * @property {number} count
 * @property {Record<string, number>} actions
 * @property {Record<string, number>} steps
 * @property {string[]} flags
 * @property {string[]} plans The stored plans that still have a change here.
 * @property {boolean} overlap
 */

/**
 * @typedef {object} Row
 * @property {string} address
 * @property {string} name The address in the language of the root.
 * @property {string} type
 * @property {Marks} marks
 * @property {string} [label] The address without the path of its group.
 * @property {string | null} [match] The attribute that a search found.
 * @property {string | null} [did] The action of a transaction.
 */

/** @typedef {{under: string, label: string, marks: Marks}} GroupRow */
/** @typedef {Page<Row | GroupRow> & {matches: number, groupName: string, empty?: string}} List */

/**
 * @typedef {object} Stored
 * @property {string} status
 * @property {string | null} staleBecause
 * @property {boolean} isOpen
 * @property {string} expires
 * @property {Page<string>} conflicts
 * @property {string[]} approvedBy
 * @property {string | null} demand
 * @property {number} missing
 * @property {string[]} refusals
 * @property {string[] | null} differences Null if the checkout was not compared.
 * @property {string[]} otherInputs The variables or tags in which the viewer differs from the plan.
 */

/**
 * @typedef {object} PlanRow
 * @property {string} id
 * @property {string} name
 * @property {string | null} author
 * @property {string | null} reason
 * @property {string} created
 * @property {{add: number, change: number, destroy: number}} counts
 * @property {string[]} overlaps
 * @property {Stored} [stored]
 * @property {{status?: string, staleBecause?: string, notCompared?: string}} [file] Not in an export.
 */

/**
 * @typedef {object} Plan
 * @property {PlanRow} row
 * @property {string | null} commit
 * @property {Page<Row>} changes
 * @property {string} otherChanges
 * @property {string[]} warnings
 * @property {number} satisfied The number of policies that let it pass.
 * @property {{id: string, addresses: Page<string>}[]} overlaps
 * @property {{label: string, text: string}[]} commands
 */

/**
 * @typedef {object} LogRow
 * @property {string} id
 * @property {string} kind
 * @property {string} status
 * @property {string} who
 * @property {string | null} signer
 * @property {string | null} reason
 * @property {string} command
 * @property {string | null} commit
 * @property {string} started
 * @property {string | null} finished
 * @property {string} summary
 * @property {string | null} plan
 * @property {string[]} approvedBy
 * @property {Record<string, number> | null} steps Set while it runs.
 */

/**
 * @typedef {object} Lock
 * @property {string} address
 * @property {string} name The address in the language of the root.
 * @property {boolean} isReservation
 * @property {boolean} isStale
 * @property {string} who
 * @property {string} host
 * @property {string} since
 * @property {string | null} expires
 */

/** @typedef {{transactions: Page<LogRow>, older: number, locks: Page<Lock>}} Log */
/** @typedef {{row: LogRow, failure: string | null, changes: Page<Row>}} Transaction */

/**
 * @typedef {object} Recorded
 * @property {{name: string, text: string | null}[]} attributes Sensitive ones have no text.
 * @property {string} provider
 * @property {number} revision
 * @property {string | null} refreshed
 * @property {string | null} applied
 * @property {string[]} driftedIn
 * @property {boolean} isProtected
 * @property {number} reach The number of its transitive dependents.
 */

/**
 * @typedef {object} Write
 * @property {LogRow} transaction
 * @property {string} did
 * @property {number} revision
 * @property {boolean} isUnknown
 * @property {string | null} movedFrom
 */

/**
 * @typedef {object} Resource
 * @property {Row} row
 * @property {{text: string, reasons: string[], warnings: string[]} | null} change
 * @property {Recorded | null} record
 * @property {Lock | null} lock
 * @property {Page<Row>} dependencies
 * @property {Page<Row>} dependents
 * @property {Page<Write>} history Newest first, also under its earlier addresses.
 * @property {number} older The number of transactions that were listed but not read.
 */

/**
 * @typedef {object} Box
 * @property {number} x
 * @property {number} y
 * @property {number} width
 * @property {number} height
 * @property {string} label
 * @property {string} detail
 * @property {Marks} marks
 * @property {string} [address]
 * @property {string} [name] The address in the language of the root.
 * @property {{under: string, type: string | null}} [group]
 */

/**
 * @typedef {object} Picture
 * @property {number} width
 * @property {number} height
 * @property {Box[]} boxes
 * @property {{from: number, to: number, count: number, path: string}[]} edges
 * @property {number} count
 * @property {string} groupName The path that the picture is narrowed to, in the language of the root.
 * @property {string | null} selectedName The selected resource, in the same language.
 * @property {string | null} empty
 */

/**
 * @typedef {object} Overview
 * @property {number} version Counts the server's snapshots; 0 until it has read the state.
 * @property {string} title
 * @property {string | null} workspace Null in CUE, and in an export.
 * @property {string | null} place
 * @property {boolean} sealed
 * @property {string | null} now
 * @property {Record<string, number> | null} counts
 * @property {Record<string, number>} types
 * @property {Record<string, number>} providers
 * @property {Page<{summary: string, detail: string, isError: boolean}>} problems
 * @property {PlanRow[]} plans
 * @property {LogRow[]} running
 */

/**
 * @typedef {object} Answers
 * @property {Overview} overview
 * @property {List} list
 * @property {Log} log
 * @property {Picture} picture
 * @property {Plan} plan
 * @property {Resource} resource
 * @property {Transaction} transaction
 */

/**
 * Everything that a part of the page is drawn from.
 * @typedef {object} View
 * @property {Overview} overview
 * @property {import("./route.js").Route} route
 * @property {() => void} redraw
 */

export {};
