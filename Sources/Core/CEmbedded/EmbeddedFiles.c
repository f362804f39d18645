// The table is in the order of the paths; a test compares it with the folders. #embed (C23, and clang 19 in all of C)
// costs no time, while a Swift array literal of mainnet's genesis takes the compiler minutes.

#include "CEmbedded.h"

#pragma clang diagnostic ignored "-Wc23-extensions"

// Tools/build and Tools/package tell it by the environment; see Package.swift.
#ifndef STARLING_COMMIT
#define STARLING_COMMIT ""
#endif

static const uint8_t browser_aes_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/aes.js"
};
static const uint8_t browser_async_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/async.js"
};
static const uint8_t browser_bytes_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/bytes.js"
};
static const uint8_t browser_chain_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/chain.js"
};
static const uint8_t browser_clique_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/clique.js"
};
static const uint8_t browser_demo_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/demo.js"
};
static const uint8_t browser_eth_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/eth.js"
};
static const uint8_t browser_follower_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/follower.js"
};
static const uint8_t browser_frames_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/frames.js"
};
static const uint8_t browser_handshake_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/handshake.js"
};
static const uint8_t browser_header_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/header.js"
};
static const uint8_t browser_index_html[] = {
#embed "../../Extensions/BrowserPeers/Browser/index.html"
};
static const uint8_t browser_keccak_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/keccak.js"
};
static const uint8_t browser_links_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/links.js"
};
static const uint8_t browser_peer_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/peer.js"
};
static const uint8_t browser_qbft_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/qbft.js"
};
static const uint8_t browser_requests_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/requests.js"
};
static const uint8_t browser_rlp_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/rlp.js"
};
static const uint8_t browser_secp256k1_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/secp256k1.js"
};
static const uint8_t browser_session_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/session.js"
};
static const uint8_t browser_sha256_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/sha256.js"
};
static const uint8_t browser_signal_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/signal.js"
};
static const uint8_t browser_snap_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/snap.js"
};
static const uint8_t browser_style_css[] = {
#embed "../../Extensions/BrowserPeers/Browser/style.css"
};
static const uint8_t browser_suite_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/suite.js"
};
static const uint8_t browser_topics_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/topics.js"
};
static const uint8_t browser_transactions_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/transactions.js"
};
static const uint8_t browser_transport_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/transport.js"
};
static const uint8_t browser_trie_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/trie.js"
};
static const uint8_t browser_votes_js[] = {
#embed "../../Extensions/BrowserPeers/Browser/votes.js"
};
static const uint8_t example_own_chain[] = {
#embed "../../../Examples/OwnChain/main.swift"
};
static const uint8_t genesis_devnet_bootnodes_txt[] = {
#embed "../../../Genesis/devnet/bootnodes.txt"
};
static const uint8_t genesis_devnet_expected_json[] = {
#embed "../../../Genesis/devnet/expected.json"
};
static const uint8_t genesis_devnet_genesis_json[] = {
#embed "../../../Genesis/devnet/genesis.json"
};
static const uint8_t genesis_holesky_bootnodes_txt[] = {
#embed "../../../Genesis/holesky/bootnodes.txt"
};
static const uint8_t genesis_holesky_expected_json[] = {
#embed "../../../Genesis/holesky/expected.json"
};
static const uint8_t genesis_holesky_genesis_json[] = {
#embed "../../../Genesis/holesky/genesis.json"
};
static const uint8_t genesis_hoodi_bootnodes_txt[] = {
#embed "../../../Genesis/hoodi/bootnodes.txt"
};
static const uint8_t genesis_hoodi_expected_json[] = {
#embed "../../../Genesis/hoodi/expected.json"
};
static const uint8_t genesis_hoodi_genesis_json[] = {
#embed "../../../Genesis/hoodi/genesis.json"
};
static const uint8_t genesis_mainnet_bootnodes_txt[] = {
#embed "../../../Genesis/mainnet/bootnodes.txt"
};
static const uint8_t genesis_mainnet_expected_json[] = {
#embed "../../../Genesis/mainnet/expected.json"
};
static const uint8_t genesis_mainnet_genesis_json[] = {
#embed "../../../Genesis/mainnet/genesis.json"
};
static const uint8_t genesis_sepolia_bootnodes_txt[] = {
#embed "../../../Genesis/sepolia/bootnodes.txt"
};
static const uint8_t genesis_sepolia_expected_json[] = {
#embed "../../../Genesis/sepolia/expected.json"
};
static const uint8_t genesis_sepolia_genesis_json[] = {
#embed "../../../Genesis/sepolia/genesis.json"
};
static const uint8_t page_account_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/account.js"
};
static const uint8_t page_app_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/app.js"
};
static const uint8_t page_block_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/block.js"
};
static const uint8_t page_blocks_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/blocks.js"
};
static const uint8_t page_calls_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/calls.js"
};
static const uint8_t page_chain_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/chain.js"
};
static const uint8_t page_chart_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/chart.js"
};
static const uint8_t page_cluster_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/cluster.js"
};
static const uint8_t page_dom_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/dom.js"
};
static const uint8_t page_faults_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/faults.js"
};
static const uint8_t page_forks_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/forks.js"
};
static const uint8_t page_format_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/format.js"
};
static const uint8_t page_graph_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/graph.js"
};
static const uint8_t page_history_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/history.js"
};
static const uint8_t page_icon_svg[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/icon.svg"
};
static const uint8_t page_index_html[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/index.html"
};
static const uint8_t page_layout_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/layout.js"
};
static const uint8_t page_links_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/links.js"
};
static const uint8_t page_logs_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/logs.js"
};
static const uint8_t page_network_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/network.js"
};
static const uint8_t page_node_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/node.js"
};
static const uint8_t page_opinions_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/opinions.js"
};
static const uint8_t page_pager_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/pager.js"
};
static const uint8_t page_parts_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/parts.js"
};
static const uint8_t page_peers_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/peers.js"
};
static const uint8_t page_plot_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/plot.js"
};
static const uint8_t page_proposers_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/proposers.js"
};
static const uint8_t page_recent_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/recent.js"
};
static const uint8_t page_login_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/login.js"
};
static const uint8_t page_rpc_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/rpc.js"
};
static const uint8_t page_search_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/search.js"
};
static const uint8_t page_signatures_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/signatures.js"
};
static const uint8_t page_spread_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/spread.js"
};
static const uint8_t page_stages_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/stages.js"
};
static const uint8_t page_style_css[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/style.css"
};
static const uint8_t page_traffic_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/traffic.js"
};
static const uint8_t page_transaction_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/transaction.js"
};
static const uint8_t page_tree_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/tree.js"
};
static const uint8_t page_vitals_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/vitals.js"
};
static const uint8_t page_watch_js[] = {
#embed "../../RPC/Monitoring/Dashboard/Page/watch.js"
};
static const uint8_t monitoring_alerts_yml[] = {
#embed "../../../Testnet/monitoring/starling-alerts.yml"
};
static const uint8_t playbook_bad_region_json5[] = {
#embed "../../../Testnet/playbooks/bad-region.json5"
};
static const uint8_t playbook_full_disk_json5[] = {
#embed "../../../Testnet/playbooks/full-disk.json5"
};
static const uint8_t playbook_lost_disks_json5[] = {
#embed "../../../Testnet/playbooks/lost-disks.json5"
};
static const uint8_t playbook_lost_finality_json5[] = {
#embed "../../../Testnet/playbooks/lost-finality.json5"
};
static const uint8_t playbook_no_quorum_json5[] = {
#embed "../../../Testnet/playbooks/no-quorum.json5"
};
static const uint8_t playbook_rolling_restart_json5[] = {
#embed "../../../Testnet/playbooks/rolling-restart.json5"
};
static const uint8_t playbook_split_validators_json5[] = {
#embed "../../../Testnet/playbooks/split-validators.json5"
};
static const uint8_t playbook_time_travel_json5[] = {
#embed "../../../Testnet/playbooks/time-travel.json5"
};
static const uint8_t playbook_wrong_clock_json5[] = {
#embed "../../../Testnet/playbooks/wrong-clock.json5"
};
static const uint8_t scenario_agreement_json5[] = {
#embed "../../../Testnet/scenarios/agreement.json5"
};
static const uint8_t scenario_ambiguous_forms_json5[] = {
#embed "../../../Testnet/scenarios/ambiguous-forms.json5"
};
static const uint8_t scenario_churn_json5[] = {
#embed "../../../Testnet/scenarios/churn.json5"
};
static const uint8_t scenario_crash_half_json5[] = {
#embed "../../../Testnet/scenarios/crash-half.json5"
};
static const uint8_t scenario_discv5_json5[] = {
#embed "../../../Testnet/scenarios/discv5.json5"
};
static const uint8_t scenario_eclipse_sixteen_json5[] = {
#embed "../../../Testnet/scenarios/eclipse-sixteen.json5"
};
static const uint8_t scenario_eclipse_wide_json5[] = {
#embed "../../../Testnet/scenarios/eclipse-wide.json5"
};
static const uint8_t scenario_eclipse_json5[] = {
#embed "../../../Testnet/scenarios/eclipse.json5"
};
static const uint8_t scenario_faulty_disks_json5[] = {
#embed "../../../Testnet/scenarios/faulty-disks.json5"
};
static const uint8_t scenario_framer_json5[] = {
#embed "../../../Testnet/scenarios/framer.json5"
};
static const uint8_t scenario_future_blocks_json5[] = {
#embed "../../../Testnet/scenarios/future-blocks.json5"
};
static const uint8_t scenario_gethlighting_json5[] = {
#embed "../../../Testnet/scenarios/gethlighting.json5"
};
static const uint8_t scenario_hearsay_liar_json5[] = {
#embed "../../../Testnet/scenarios/hearsay-liar.json5"
};
static const uint8_t scenario_homes_json5[] = {
#embed "../../../Testnet/scenarios/homes.json5"
};
static const uint8_t scenario_invalid_block_flood_json5[] = {
#embed "../../../Testnet/scenarios/invalid-block-flood.json5"
};
static const uint8_t scenario_known_replay_json5[] = {
#embed "../../../Testnet/scenarios/known-replay.json5"
};
static const uint8_t scenario_lossy_json5[] = {
#embed "../../../Testnet/scenarios/lossy.json5"
};
static const uint8_t scenario_overdraft_flood_json5[] = {
#embed "../../../Testnet/scenarios/overdraft-flood.json5"
};
static const uint8_t scenario_partition_json5[] = {
#embed "../../../Testnet/scenarios/partition.json5"
};
static const uint8_t scenario_piece_attacks_json5[] = {
#embed "../../../Testnet/scenarios/piece-attacks.json5"
};
static const uint8_t scenario_pool_squatter_json5[] = {
#embed "../../../Testnet/scenarios/pool-squatter.json5"
};
static const uint8_t scenario_replacement_flood_json5[] = {
#embed "../../../Testnet/scenarios/replacement-flood.json5"
};
static const uint8_t scenario_score_gaming_json5[] = {
#embed "../../../Testnet/scenarios/score-gaming.json5"
};
static const uint8_t scenario_state_sync_json5[] = {
#embed "../../../Testnet/scenarios/state-sync.json5"
};
static const uint8_t scenario_steady_json5[] = {
#embed "../../../Testnet/scenarios/steady.json5"
};
static const uint8_t scenario_sync_recovery_json5[] = {
#embed "../../../Testnet/scenarios/sync-recovery.json5"
};
static const uint8_t scenario_transaction_spam_json5[] = {
#embed "../../../Testnet/scenarios/transaction-spam.json5"
};
static const uint8_t scenario_unminable_head_json5[] = {
#embed "../../../Testnet/scenarios/unminable-head.json5"
};
static const uint8_t scenario_withheld_json5[] = {
#embed "../../../Testnet/scenarios/withheld.json5"
};
static const uint8_t tests_greeting[] = {
#embed "../../../Tests/Products/OwnChainTests/GreetingTests.swift"
};
static const uint8_t tests_turns[] = {
#embed "../../../Tests/Products/OwnChainTests/TurnsTests.swift"
};
static const uint8_t words_notice[] = {
#embed "WordLists/NOTICE"
};
static const uint8_t words_chinese_simplified[] = {
#embed "WordLists/chinese_simplified.txt"
};
static const uint8_t words_chinese_traditional[] = {
#embed "WordLists/chinese_traditional.txt"
};
static const uint8_t words_czech[] = {
#embed "WordLists/czech.txt"
};
static const uint8_t words_english[] = {
#embed "WordLists/english.txt"
};
static const uint8_t words_french[] = {
#embed "WordLists/french.txt"
};
static const uint8_t words_italian[] = {
#embed "WordLists/italian.txt"
};
static const uint8_t words_japanese[] = {
#embed "WordLists/japanese.txt"
};
static const uint8_t words_korean[] = {
#embed "WordLists/korean.txt"
};
static const uint8_t words_portuguese[] = {
#embed "WordLists/portuguese.txt"
};
static const uint8_t words_spanish[] = {
#embed "WordLists/spanish.txt"
};

#define FILE_AT(path, content) {path, content, sizeof content}

static const starling_embedded_file files[] = {
    FILE_AT("Browser/aes.js", browser_aes_js),
    FILE_AT("Browser/async.js", browser_async_js),
    FILE_AT("Browser/bytes.js", browser_bytes_js),
    FILE_AT("Browser/chain.js", browser_chain_js),
    FILE_AT("Browser/clique.js", browser_clique_js),
    FILE_AT("Browser/demo.js", browser_demo_js),
    FILE_AT("Browser/eth.js", browser_eth_js),
    FILE_AT("Browser/follower.js", browser_follower_js),
    FILE_AT("Browser/frames.js", browser_frames_js),
    FILE_AT("Browser/handshake.js", browser_handshake_js),
    FILE_AT("Browser/header.js", browser_header_js),
    FILE_AT("Browser/index.html", browser_index_html),
    FILE_AT("Browser/keccak.js", browser_keccak_js),
    FILE_AT("Browser/links.js", browser_links_js),
    FILE_AT("Browser/peer.js", browser_peer_js),
    FILE_AT("Browser/qbft.js", browser_qbft_js),
    FILE_AT("Browser/requests.js", browser_requests_js),
    FILE_AT("Browser/rlp.js", browser_rlp_js),
    FILE_AT("Browser/secp256k1.js", browser_secp256k1_js),
    FILE_AT("Browser/session.js", browser_session_js),
    FILE_AT("Browser/sha256.js", browser_sha256_js),
    FILE_AT("Browser/signal.js", browser_signal_js),
    FILE_AT("Browser/snap.js", browser_snap_js),
    FILE_AT("Browser/style.css", browser_style_css),
    FILE_AT("Browser/suite.js", browser_suite_js),
    FILE_AT("Browser/topics.js", browser_topics_js),
    FILE_AT("Browser/transactions.js", browser_transactions_js),
    FILE_AT("Browser/transport.js", browser_transport_js),
    FILE_AT("Browser/trie.js", browser_trie_js),
    FILE_AT("Browser/votes.js", browser_votes_js),
    FILE_AT("Examples/OwnChain/main.swift", example_own_chain),
    FILE_AT("Genesis/devnet/bootnodes.txt", genesis_devnet_bootnodes_txt),
    FILE_AT("Genesis/devnet/expected.json", genesis_devnet_expected_json),
    FILE_AT("Genesis/devnet/genesis.json", genesis_devnet_genesis_json),
    FILE_AT("Genesis/holesky/bootnodes.txt", genesis_holesky_bootnodes_txt),
    FILE_AT("Genesis/holesky/expected.json", genesis_holesky_expected_json),
    FILE_AT("Genesis/holesky/genesis.json", genesis_holesky_genesis_json),
    FILE_AT("Genesis/hoodi/bootnodes.txt", genesis_hoodi_bootnodes_txt),
    FILE_AT("Genesis/hoodi/expected.json", genesis_hoodi_expected_json),
    FILE_AT("Genesis/hoodi/genesis.json", genesis_hoodi_genesis_json),
    FILE_AT("Genesis/mainnet/bootnodes.txt", genesis_mainnet_bootnodes_txt),
    FILE_AT("Genesis/mainnet/expected.json", genesis_mainnet_expected_json),
    FILE_AT("Genesis/mainnet/genesis.json", genesis_mainnet_genesis_json),
    FILE_AT("Genesis/sepolia/bootnodes.txt", genesis_sepolia_bootnodes_txt),
    FILE_AT("Genesis/sepolia/expected.json", genesis_sepolia_expected_json),
    FILE_AT("Genesis/sepolia/genesis.json", genesis_sepolia_genesis_json),
    FILE_AT("Page/account.js", page_account_js),
    FILE_AT("Page/app.js", page_app_js),
    FILE_AT("Page/block.js", page_block_js),
    FILE_AT("Page/blocks.js", page_blocks_js),
    FILE_AT("Page/calls.js", page_calls_js),
    FILE_AT("Page/chain.js", page_chain_js),
    FILE_AT("Page/chart.js", page_chart_js),
    FILE_AT("Page/cluster.js", page_cluster_js),
    FILE_AT("Page/dom.js", page_dom_js),
    FILE_AT("Page/faults.js", page_faults_js),
    FILE_AT("Page/forks.js", page_forks_js),
    FILE_AT("Page/format.js", page_format_js),
    FILE_AT("Page/graph.js", page_graph_js),
    FILE_AT("Page/history.js", page_history_js),
    FILE_AT("Page/icon.svg", page_icon_svg),
    FILE_AT("Page/index.html", page_index_html),
    FILE_AT("Page/layout.js", page_layout_js),
    FILE_AT("Page/links.js", page_links_js),
    FILE_AT("Page/login.js", page_login_js),
    FILE_AT("Page/logs.js", page_logs_js),
    FILE_AT("Page/network.js", page_network_js),
    FILE_AT("Page/node.js", page_node_js),
    FILE_AT("Page/opinions.js", page_opinions_js),
    FILE_AT("Page/pager.js", page_pager_js),
    FILE_AT("Page/parts.js", page_parts_js),
    FILE_AT("Page/peers.js", page_peers_js),
    FILE_AT("Page/plot.js", page_plot_js),
    FILE_AT("Page/proposers.js", page_proposers_js),
    FILE_AT("Page/recent.js", page_recent_js),
    FILE_AT("Page/rpc.js", page_rpc_js),
    FILE_AT("Page/search.js", page_search_js),
    FILE_AT("Page/signatures.js", page_signatures_js),
    FILE_AT("Page/spread.js", page_spread_js),
    FILE_AT("Page/stages.js", page_stages_js),
    FILE_AT("Page/style.css", page_style_css),
    FILE_AT("Page/traffic.js", page_traffic_js),
    FILE_AT("Page/transaction.js", page_transaction_js),
    FILE_AT("Page/tree.js", page_tree_js),
    FILE_AT("Page/vitals.js", page_vitals_js),
    FILE_AT("Page/watch.js", page_watch_js),
    FILE_AT("Testnet/monitoring/starling-alerts.yml", monitoring_alerts_yml),
    FILE_AT("Testnet/playbooks/bad-region.json5", playbook_bad_region_json5),
    FILE_AT("Testnet/playbooks/full-disk.json5", playbook_full_disk_json5),
    FILE_AT("Testnet/playbooks/lost-disks.json5", playbook_lost_disks_json5),
    FILE_AT("Testnet/playbooks/lost-finality.json5", playbook_lost_finality_json5),
    FILE_AT("Testnet/playbooks/no-quorum.json5", playbook_no_quorum_json5),
    FILE_AT("Testnet/playbooks/rolling-restart.json5", playbook_rolling_restart_json5),
    FILE_AT("Testnet/playbooks/split-validators.json5", playbook_split_validators_json5),
    FILE_AT("Testnet/playbooks/time-travel.json5", playbook_time_travel_json5),
    FILE_AT("Testnet/playbooks/wrong-clock.json5", playbook_wrong_clock_json5),
    FILE_AT("Testnet/scenarios/agreement.json5", scenario_agreement_json5),
    FILE_AT("Testnet/scenarios/ambiguous-forms.json5", scenario_ambiguous_forms_json5),
    FILE_AT("Testnet/scenarios/churn.json5", scenario_churn_json5),
    FILE_AT("Testnet/scenarios/crash-half.json5", scenario_crash_half_json5),
    FILE_AT("Testnet/scenarios/discv5.json5", scenario_discv5_json5),
    FILE_AT("Testnet/scenarios/eclipse-sixteen.json5", scenario_eclipse_sixteen_json5),
    FILE_AT("Testnet/scenarios/eclipse-wide.json5", scenario_eclipse_wide_json5),
    FILE_AT("Testnet/scenarios/eclipse.json5", scenario_eclipse_json5),
    FILE_AT("Testnet/scenarios/faulty-disks.json5", scenario_faulty_disks_json5),
    FILE_AT("Testnet/scenarios/framer.json5", scenario_framer_json5),
    FILE_AT("Testnet/scenarios/future-blocks.json5", scenario_future_blocks_json5),
    FILE_AT("Testnet/scenarios/gethlighting.json5", scenario_gethlighting_json5),
    FILE_AT("Testnet/scenarios/hearsay-liar.json5", scenario_hearsay_liar_json5),
    FILE_AT("Testnet/scenarios/homes.json5", scenario_homes_json5),
    FILE_AT("Testnet/scenarios/invalid-block-flood.json5", scenario_invalid_block_flood_json5),
    FILE_AT("Testnet/scenarios/known-replay.json5", scenario_known_replay_json5),
    FILE_AT("Testnet/scenarios/lossy.json5", scenario_lossy_json5),
    FILE_AT("Testnet/scenarios/overdraft-flood.json5", scenario_overdraft_flood_json5),
    FILE_AT("Testnet/scenarios/partition.json5", scenario_partition_json5),
    FILE_AT("Testnet/scenarios/piece-attacks.json5", scenario_piece_attacks_json5),
    FILE_AT("Testnet/scenarios/pool-squatter.json5", scenario_pool_squatter_json5),
    FILE_AT("Testnet/scenarios/replacement-flood.json5", scenario_replacement_flood_json5),
    FILE_AT("Testnet/scenarios/score-gaming.json5", scenario_score_gaming_json5),
    FILE_AT("Testnet/scenarios/state-sync.json5", scenario_state_sync_json5),
    FILE_AT("Testnet/scenarios/steady.json5", scenario_steady_json5),
    FILE_AT("Testnet/scenarios/sync-recovery.json5", scenario_sync_recovery_json5),
    FILE_AT("Testnet/scenarios/transaction-spam.json5", scenario_transaction_spam_json5),
    FILE_AT("Testnet/scenarios/unminable-head.json5", scenario_unminable_head_json5),
    FILE_AT("Testnet/scenarios/withheld.json5", scenario_withheld_json5),
    FILE_AT("Tests/Products/OwnChainTests/GreetingTests.swift", tests_greeting),
    FILE_AT("Tests/Products/OwnChainTests/TurnsTests.swift", tests_turns),
    FILE_AT("WordLists/NOTICE", words_notice),
    FILE_AT("WordLists/chinese_simplified.txt", words_chinese_simplified),
    FILE_AT("WordLists/chinese_traditional.txt", words_chinese_traditional),
    FILE_AT("WordLists/czech.txt", words_czech),
    FILE_AT("WordLists/english.txt", words_english),
    FILE_AT("WordLists/french.txt", words_french),
    FILE_AT("WordLists/italian.txt", words_italian),
    FILE_AT("WordLists/japanese.txt", words_japanese),
    FILE_AT("WordLists/korean.txt", words_korean),
    FILE_AT("WordLists/portuguese.txt", words_portuguese),
    FILE_AT("WordLists/spanish.txt", words_spanish),
};

size_t starling_embedded_file_count(void) { return sizeof files / sizeof files[0]; }

starling_embedded_file starling_embedded_file_at(size_t index) { return files[index]; }

const char *starling_commit(void) { return STARLING_COMMIT; }
