// garam dlq show.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <optional>
#include <ostream>

#include "cli/garam/hints.h"
#include "cli/garam/records/dlq.h"
#include "cli/garam/records/dlq_search.h"
#include "cli/garam/records/record_decoder.h"
#include "cli/garam/records/record_json.h"
#include "cli/shared/json.h"
#include "client/core/read_only.h"
#include "client/dead_letters/causes.h"
#include "client/dead_letters/consumption.h"
#include "client/dead_letters/history_log.h"
#include "common/status.h"
#include "common/text/utf8_prefix.h"

namespace garam::cli {
namespace {

namespace dl = dead_letters;
namespace json = boost::json;

constexpr int64_t kListedLettersDefault = 1'000;
constexpr size_t kListedMessageBytesMax = 200;

json::value LetterTextOrNull(std::string_view text) {
  return text.empty() ? json::value() : json::value(text);
}

// Visits the topic's letters until `visit` returns false.
absl::Status VisitAllLetters(Session& session, const LetterArguments& arguments,
                             dl::LetterVisitor visit) {
  ASSIGN_OR_RETURN(dl::Extent extent, dl::ReadExtent(*arguments.client, arguments.topic));
  ASSIGN_OR_RETURN(std::vector<browse::Range> ranges, AllLetters(arguments, std::move(extent)));
  ASSIGN_OR_RETURN(const client::ReadOnlyState state,
                   client::DescribeReadOnly(*arguments.client, {arguments.topic.name}));
  if (!state.partitions.empty()) {
    session.PrintNote(fmt::format("The last letters may be missing ({}).", state.Text()));
  }
  bool wants_more = true;
  while (wants_more && !ranges.empty()) {
    RETURN_IF_ERROR(dl::ReadStep(*arguments.client, arguments.topic, ranges, [&](const auto& each) {
      wants_more = visit(each);
      return wants_more;
    }));
    if (wants_more && !ranges.empty()) {
      session.ShowProgress(fmt::format("{} offsets are left to read.", dl::OffsetsIn(ranges)));
    }
  }
  session.EndProgress();
  return absl::OkStatus();
}

absl::Status PrintCauses(Session& session, const LetterArguments& arguments,
                         const dl::History& history) {
  dl::CauseCounter counter;
  RETURN_IF_ERROR(VisitAllLetters(session, arguments, [&](const dl::Letter& letter) {
    counter.Add(letter, history);
    return true;
  }));
  Table table({"cause", "letters", "sent", "exception", "message"});
  for (const dl::CauseCount& count : counter.Counts()) {
    table.Add({count.cause.id, count.letters, count.sent, LetterTextOrNull(count.cause.exception),
               LetterTextOrNull(count.cause.message)});
  }
  session.Print(table, "The topic has no letters.");
  if (counter.others() > 0) {
    session.PrintNote(fmt::format("{} more letters have other causes.", counter.others()));
  }
  return absl::OkStatus();
}

// The last send of a letter.
struct LetterState {
  std::string_view name = "unsent";
  json::value sent_to;
  json::array consumed_by;
};

LetterState StateOfLetter(const std::optional<dl::Mark>& mark, const dl::GroupPositions& positions,
                          const std::string& original_group) {
  LetterState state;
  if (!mark) return state;
  const dl::Claim& claim = mark->batch->claim;
  state.name = mark->Offset() ? "sent" : "unconfirmed";
  state.sent_to = fmt::format("{}:{}{}", claim.target, claim.partition,
                              mark->Offset() ? fmt::format(":{}", *mark->Offset()) : "");
  for (const dl::Consumption& each : positions.Of(*mark, original_group)) {
    if (each.is_consumed) state.consumed_by.emplace_back(each.group);
  }
  return state;
}

absl::Status PrintLetterList(Session& session, const LetterArguments& arguments,
                             const dl::History& history, LetterSearch& search) {
  struct Row {
    dl::LetterId id;
    dl::Stamp stamp;
    std::string cause, group, message;
  };
  const int64_t count_max = session.options().Number("max").value_or(kListedLettersDefault);
  const bool wants_unsent = session.options().Has("unsent");
  std::vector<Row> rows;
  std::vector<dl::Mark> marks;
  bool has_more = false;
  RETURN_IF_ERROR(VisitAllLetters(session, arguments, [&](const dl::Letter& letter) {
    if (!arguments.cause.empty() && letter.cause.id != arguments.cause) return true;
    if (wants_unsent && history.IsSent(letter.id(), letter.stamp)) return true;
    if (!search.Matches(letter)) return true;
    has_more = std::ssize(rows) >= count_max;
    if (has_more) return false;
    rows.push_back({letter.id(), letter.stamp, letter.cause.id, letter.failure.group,
                    std::string(Utf8Prefix(letter.failure.message, kListedMessageBytesMax))});
    if (const auto mark = history.MarkOf(letter.id(), letter.stamp)) marks.push_back(*mark);
    return true;
  }));
  const auto positions = dl::GroupPositions::Read(*arguments.client, marks);
  Table table({"letter", "cause", "state", "sent_to", "consumed_by", "message"});
  for (const Row& row : rows) {
    const LetterState state =
        StateOfLetter(history.MarkOf(row.id, row.stamp), positions, row.group);
    table.Add({row.id.ToString(), row.cause, state.name, state.sent_to, state.consumed_by,
               LetterTextOrNull(row.message)});
  }
  session.Print(table, "There are no such letters.");
  if (has_more) session.PrintNote("There are more letters; raise --max to list them.");
  return absl::OkStatus();
}

// A letter or its original, for output. It refers to the stored record.
struct ShownRecord {
  ShownRecord(RecordDecoder& decoder, const std::string& topic, const browse::Record& record)
      : stored(record), view(ViewOfStored(topic, record)), decoded(decoder.Decode(view)) {
    std::string storage;
    key = decoder.TextOf(view.key, decoded.key, storage);
    value = decoder.TextOf(view.value, decoded.value, storage);
  }

  const browse::Record& stored;
  client::Record view;
  schemas::DecodedRecord decoded;
  std::string key;
  std::string value;
};

// Leaves out a field whose text is empty.
void AppendLetterField(const Terminal& terminal, std::string_view name, std::string_view text,
                       std::string& lines) {
  if (text.empty()) return;
  lines += fmt::format("{}{}\n", terminal.Paint(fmt::format("{:<13}", name), Colour::kFaint),
                       terminal.Escape(text));
}

void AppendLetterContents(const Terminal& terminal, const ShownRecord& record,
                          dl::Convention convention, std::string& lines) {
  AppendLetterField(terminal, "  key", record.key, lines);
  AppendLetterField(terminal, "  value", record.value, lines);
  for (const browse::Header& each :
       dl::WithoutHeadersOf(convention, record.stored.contents.headers)) {
    AppendLetterField(terminal, "  header", each.name + "=" + each.value.value_or("null"), lines);
  }
}

std::string LetterText(const Terminal& terminal, const dl::Letter& letter, const LetterState& state,
                       const ShownRecord& own, const absl::StatusOr<ShownRecord>& original) {
  const dl::Failure& failure = letter.failure;
  std::string lines;
  const auto append = [&](std::string_view name, std::string_view text) {
    AppendLetterField(terminal, name, text, lines);
  };
  append("letter", letter.id().ToString());
  AppendLetterContents(terminal, own, failure.convention, lines);
  append("original", original.ok() ? fmt::format("{}:{}:{}", failure.topic,
                                                 original->view.partition, original->view.offset)
                                   : std::string(original.status().message()));
  if (original.ok()) {
    AppendLetterContents(terminal, *original, dl::Convention::kNone, lines);
  }
  append("state", state.name);
  if (!state.sent_to.is_null()) append("sent to", TextOf(state.sent_to));
  if (!state.consumed_by.empty()) append("consumed by", TextOf(state.consumed_by));
  append("group", failure.group);
  append("exception", failure.exception);
  append("message", failure.message);
  if (!failure.stack_trace.empty()) lines += "\n" + terminal.Escape(failure.stack_trace, "\n\t");
  return lines;
}

absl::Status PrintLetter(Session& session, const LetterArguments& arguments,
                         const dl::History& history, dl::LetterId id, RecordDecoder& decoder) {
  client::Client& client = *arguments.client;
  ASSIGN_OR_RETURN(const dl::Letter letter, dl::ReadLetter(client, arguments.topic, id));
  const dl::Failure& failure = letter.failure;
  const absl::StatusOr<browse::Record> original =
      dl::Originals(client, arguments.topic, arguments.consent).Read(letter);
  if (dl::NeedsTrust(original.status())) {
    session.PrintNote("The original is not shown. " + HintFor(original.status()));
  }
  const std::optional<dl::Mark> mark = history.MarkOf(id, letter.stamp);
  const auto positions = mark ? dl::GroupPositions::Read(client, {*mark}) : dl::GroupPositions();
  const LetterState state = StateOfLetter(mark, positions, failure.group);
  const ShownRecord own(decoder, arguments.topic.name, letter.record);
  const absl::StatusOr<ShownRecord> shown =
      original.ok() ? absl::StatusOr<ShownRecord>(ShownRecord(decoder, failure.topic, *original))
                    : original.status();
  if (!session.wants_json()) {
    session.PrintParagraph(LetterText(session.terminal(), letter, state, own, shown), nullptr);
    return absl::OkStatus();
  }
  const std::string other_fields = JsonLine({{"convention", NameOf(failure.convention)},
                                             {"cause", letter.cause.id},
                                             {"group", LetterTextOrNull(failure.group)},
                                             {"exception", LetterTextOrNull(failure.exception)},
                                             {"message", LetterTextOrNull(failure.message)},
                                             {"stack_trace", LetterTextOrNull(failure.stack_trace)},
                                             {"state", state.name},
                                             {"sent_to", state.sent_to},
                                             {"consumed_by", state.consumed_by}});
  session.invocation().out << fmt::format(
      R"({{"letter":"{}","record":{},"original":{},{})", id.ToString(),
      RecordJsonText(own.view, own.decoded),
      shown.ok() ? RecordJsonText(shown->view, shown->decoded) : "null", other_fields.substr(1));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int> ShowDeadLetters(Session& session) {
  const Options& options = session.options();
  const bool is_search = options.Has("contains") || options.Has("field");
  if (is_search && session.words().size() > 1) {
    return ErrorWithHint("--contains and --field cannot be combined with a LETTER",
                         "Omit the letters to search the topic.");
  }
  SchemaOptions formats;
  if (is_search || session.words().size() > 1) {
    ASSIGN_OR_RETURN(formats, SchemaOptions::Read(session, SchemaOptions::Use::kReading));
  }
  formats.is_given = formats.is_given || is_search;  // A search reports what it cannot decode.
  if (is_search && !options.Has("contains")) formats.IgnoreKeys();
  RecordDecoder decoder(session, std::move(formats));
  ASSIGN_OR_RETURN(const LetterArguments arguments, ReadLetterArguments(session));
  LetterSearch search(arguments, decoder);
  RETURN_IF_ERROR(search.AddFilters(options));
  dl::HistoryLog log(*arguments.client, arguments.topic);
  if (const absl::Status status = log.ReadIfAvailable(); !status.ok()) {
    session.PrintNote(fmt::format("Letters that have been sent may appear as unsent: {}",
                                  std::string(status.message())));
  }
  int code = 0;
  for (const dl::LetterId id : arguments.letters) {
    const absl::Status status = PrintLetter(session, arguments, log.history(), id, decoder);
    if (status.ok()) continue;
    session.PrintError(status);
    code = 1;
  }
  if (!arguments.letters.empty()) return std::max(code, decoder.Finish());
  const bool wants_letters = is_search || options.Has("letters") || options.Has("cause") ||
                             options.Has("unsent") || options.Has("max");
  RETURN_IF_ERROR(wants_letters ? PrintLetterList(session, arguments, log.history(), search)
                                : PrintCauses(session, arguments, log.history()));
  if (search.unexamined() > 0) {
    session.PrintNote(fmt::format("{} could not be searched: too large, or without the original.",
                                  Counted(search.unexamined(), "letter")));
    code = 1;
  }
  if (search.binary() > 0) {
    session.PrintNote(fmt::format(
        "{} could not be searched by field: the value is binary, and has no schema ID. Give its "
        "schema with --value-schema.",
        Counted(search.binary(), "letter")));
    code = 1;
  }
  return std::max(code, decoder.Finish());
}

}  // namespace garam::cli
