#include "system/link/frame_connection.h"

#include <utility>

#include "system/base/limits.h"
#include "system/base/planted/planted_bug.h"
#include "system/base/tuning.h"
#include "system/link/pipe.h"

namespace quern::link {

// The FrameConnection keeps this object alive; after its close() only the linger timer does. Completions of the
// Connection hold weak references, since the Connection is a member.
class FrameConnection::Impl : public std::enable_shared_from_this<Impl> {
public:
    Impl(Env& env, std::unique_ptr<Connection> connection, const Options& options, FrameHandler& handler,
         FrameConnection& owner)
        : env_(env),
          connection_(std::move(connection)),
          pipe_(dynamic_cast<PipeEnd*>(connection_.get())),
          decoder_(options.body_bytes_max),
          out_bytes_max_(options.out_bytes_max != 0 ? options.out_bytes_max : env.tuning.connection_out_bytes_max),
          handler_(&handler),
          owner_(&owner) {}

    void detach();
    void start();
    bool send(BufferChain frame, bool first = false);
    bool send_answer(BufferChain frame);
    void pause();
    void resume();
    void close();
    void cut_short(BufferChain last_frame);

    bool open() const { return state_ == State::open; }
    bool is_pipe() const { return pipe_ != nullptr; }
    wire::FrameDecoder& decoder() { return decoder_; }
    void set_handler(FrameHandler& handler) { handler_ = &handler; }
    void set_out_bytes_max(size_t bytes) { out_bytes_max_ = bytes; }
    size_t queued_bytes() const { return queued_bytes_ + writing_bytes_; }
    uint64_t delivered_bytes() const { return delivered_bytes_; }
    size_t held_bytes() const { return queued_bytes() + decoder_.memory_bytes() + arrived_bytes_; }
    Instant heard() const { return heard_; }
    Instant frame_begun() const { return frame_begun_; }
    const Endpoint& peer() const { return connection_->peer(); }
    const Channel& channel() const { return connection_->channel(); }

private:
    enum class State : uint8_t {
        open,
        ended,    // by damage, the peer or an error: on_closed is posted, or was called
        closing,  // by close(): what is queued is still written
        closed,
    };

    template <typename F>
    auto weakly(F f) {
        return [weak = weak_from_this(), f](auto&&... args) {
            if (auto self = weak.lock()) (self.get()->*f)(std::forward<decltype(args)>(args)...);
        };
    }
    void read_more();
    void on_read(Result<size_t> size);
    void on_taken(Result<BufferChain> frames);
    void on_decoded(Result<void> result);
    void deliver();
    void deliver_later();
    void on_deliver_posted();
    void queue(BufferChain frame);
    void schedule_flush();
    void flush();
    void on_written(Result<void> result);
    void forget_arrived();
    void forget_queued();
    void finish_closing();
    void end(Error reason);
    void on_farewell_written(Result<void> result);
    void report_end();

    Env& env_;
    std::unique_ptr<Connection> connection_;
    PipeEnd* const pipe_;  // the connection, if its peer is in this process
    wire::FrameDecoder decoder_;
    size_t out_bytes_max_;
    FrameHandler* handler_;
    FrameConnection* owner_;  // nullptr once it is destroyed or closed
    State state_ = State::open;
    bool reading_ = false;
    bool paused_ = false;
    bool delivering_ = false;
    bool deliver_posted_ = false;
    bool flush_posted_ = false;
    bool writing_ = false;
    size_t writing_bytes_ = 0;
    std::deque<BufferChain> queued_;  // one item, of whole frames, for each write to come
    BufferChain first_;               // leaves at the start of the next write
    size_t queued_bytes_ = 0;         // of both
    uint64_t delivered_bytes_ = 0;
    std::deque<wire::Frame> arrived_;  // decoded but not delivered; at most what one read completed
    size_t arrived_bytes_ = 0;         // of their bodies
    Instant heard_;
    Instant frame_begun_ = Instant::never();
    std::vector<wire::Frame> decoded_;  // empty between calls; keeps its capacity
    std::optional<Error> read_end_;     // why reading ended; reported after the frames before it
    Error end_reason_;
    TimerId linger_timer_;
};

void FrameConnection::Impl::detach() {
    owner_ = nullptr;
    forget_arrived();
    if (state_ == State::open || state_ == State::ended) state_ = State::closed;
}

void FrameConnection::Impl::start() {
    QUERN_ASSERT(!reading_);
    read_more();
}

// --- reading ------------------------------------------------------------------------------------------

void FrameConnection::Impl::read_more() {
    if (reading_ || paused_ || read_end_ || !open()) return;
    reading_ = true;
    if (pipe_ != nullptr) return pipe_->take(weakly(&Impl::on_taken));
    if (const size_t bytes = decoder_.wanted_bytes(); bytes > wire::FrameDecoder::chunk_bytes_quiet) {
        if (!handler_->on_frame_begins(*owner_, bytes)) decoder_.skip_frame();
    }
    connection_->read(decoder_.space(), weakly(&Impl::on_read));
}

void FrameConnection::Impl::on_read(Result<size_t> size) {
    reading_ = false;
    if (!open()) return;
    if (!size) {
        read_end_ = std::move(size.error());
    } else if (*size == 0) {
        read_end_ =
            Error(ErrorCode::connection_closed,
                  decoder_.mid_frame() ? "the peer closed in the middle of a frame" : "the peer closed the connection");
    } else {
        on_decoded(decoder_.consumed(*size, decoded_));
    }
    deliver();
}

void FrameConnection::Impl::on_taken(Result<BufferChain> frames) {
    if (!frames) return on_read(fail(std::move(frames.error())));
    if (frames->empty() || !open()) return on_read(size_t{0});
    reading_ = false;
    on_decoded(decoder_.take_whole(std::move(*frames), decoded_));
    deliver();
}

void FrameConnection::Impl::on_decoded(Result<void> result) {
    heard_ = env_.clock.now();
    const bool completed = !decoded_.empty();
    for (wire::Frame& frame : decoded_) {
        arrived_bytes_ += frame.body.size();
        arrived_.push_back(std::move(frame));
    }
    decoded_.clear();
    if (!decoder_.mid_frame()) {
        frame_begun_ = Instant::never();
    } else if (completed || frame_begun_ == Instant::never()) {
        frame_begun_ = heard_;
    }
    if (!result) read_end_ = std::move(result.error());
}

// Delivers frames. Callers hold a shared_ptr to this object, since a handler may destroy the FrameConnection.
void FrameConnection::Impl::deliver() {
    if (delivering_) return;
    delivering_ = true;
    const bool many = arrived_.size() > 1 && !PLANTED(frames_of_a_read_in_one_turn);
    const Instant until = many ? env_.clock.now() + delivery_per_turn : Instant::never();
    size_t delivered = 0;
    while (open() && owner_ != nullptr && !paused_ && !arrived_.empty()) {
        if (many && (delivered == env_.tuning.frames_per_turn || env_.clock.now() >= until)) break;
        wire::Frame frame = std::move(arrived_.front());
        arrived_.pop_front();
        arrived_bytes_ -= frame.body.size();
        handler_->on_frame(*owner_, std::move(frame));
        ++delivered;
    }
    delivering_ = false;
    if (!open() || owner_ == nullptr || paused_) return;
    if (!arrived_.empty()) {
        deliver_later();
    } else if (read_end_) {
        end(*read_end_);
    } else {
        read_more();
    }
}

void FrameConnection::Impl::pause() { paused_ = true; }

void FrameConnection::Impl::resume() {
    if (!paused_) return;
    paused_ = false;
    if (!delivering_) deliver_later();
}

void FrameConnection::Impl::deliver_later() {
    if (deliver_posted_) return;
    deliver_posted_ = true;
    env_.loop.post(weakly(&Impl::on_deliver_posted));
}

void FrameConnection::Impl::on_deliver_posted() {
    deliver_posted_ = false;
    deliver();
}

// --- writing ------------------------------------------------------------------------------------------

bool FrameConnection::Impl::send(BufferChain frame, bool first) {
    if (!open()) return false;
    if (frame.size() > out_bytes_max_ || queued_bytes() > out_bytes_max_ - frame.size()) {
        end(Error(ErrorCode::overloaded, "the peer is not reading what is sent to it",
                  static_cast<int64_t>(out_bytes_max_), static_cast<int64_t>(queued_bytes() + frame.size())));
        return false;
    }
    if (first) {
        queued_bytes_ += frame.size();
        first_.append(std::move(frame));
    } else {
        queue(std::move(frame));
    }
    schedule_flush();
    return true;
}

void FrameConnection::Impl::queue(BufferChain frame) {
    queued_bytes_ += frame.size();
    if (queued_.empty() || queued_.back().size() >= env_.tuning.write_bytes_target) {
        queued_.push_back(std::move(frame));
    } else {
        queued_.back().append(std::move(frame));
    }
}

bool FrameConnection::Impl::send_answer(BufferChain frame) {
    if (!open() || !env_.faults.fire(FaultPoint::answer_lost)) return send(std::move(frame));
    end(Error(ErrorCode::connection_reset, "the connection was lost before the response was sent"));
    return false;
}

void FrameConnection::Impl::schedule_flush() {
    if (writing_ || flush_posted_) return;
    flush_posted_ = true;
    env_.loop.post(weakly(&Impl::flush));
}

void FrameConnection::Impl::flush() {
    flush_posted_ = false;
    if (writing_ || queued_bytes_ == 0 || !(open() || state_ == State::closing)) return;
    BufferChain next = std::exchange(first_, {});
    if (!queued_.empty()) {
        next.append(std::move(queued_.front()));
        queued_.pop_front();
    }
    writing_ = true;
    writing_bytes_ = next.size();
    queued_bytes_ -= next.size();
    connection_->write(std::move(next), weakly(&Impl::on_written));
}

void FrameConnection::Impl::on_written(Result<void> result) {
    writing_ = false;
    if (result) delivered_bytes_ += writing_bytes_;
    writing_bytes_ = 0;
    if (state_ == State::closing) {
        if (result && queued_bytes_ > 0) return flush();
        return finish_closing();
    }
    if (!open()) return;
    if (!result) return end(std::move(result.error()));
    flush();
    if (owner_ != nullptr) handler_->on_sent(*owner_);
}

// --- ending -------------------------------------------------------------------------------------------

void FrameConnection::Impl::close() {
    if (state_ != State::open) {
        state_ = State::closed;
        return;
    }
    state_ = State::closing;
    forget_arrived();
    if (queued_bytes_ == 0 && !writing_) return finish_closing();
    linger_timer_ = env_.timers.start(env_.clock.now() + env_.tuning.linger,
                                      [self = shared_from_this()] { self->finish_closing(); });
    flush();
}

void FrameConnection::Impl::cut_short(BufferChain last_frame) {
    if (open()) {
        forget_queued();
        queue(std::move(last_frame));
    }
    close();
}

void FrameConnection::Impl::forget_arrived() {
    arrived_.clear();
    arrived_bytes_ = 0;
}

void FrameConnection::Impl::forget_queued() {
    queued_.clear();
    first_.clear();
    queued_bytes_ = 0;
}

void FrameConnection::Impl::finish_closing() {
    if (state_ != State::closing) return;
    state_ = State::closed;
    forget_queued();
    connection_->close();
    if (linger_timer_) env_.timers.cancel(std::exchange(linger_timer_, TimerId{}));
}

void FrameConnection::Impl::end(Error reason) {
    if (!open()) return;
    state_ = State::ended;
    end_reason_ = std::move(reason);
    forget_arrived();
    forget_queued();
    const Buffer farewell = decoder_.farewell();
    if (!farewell.empty() && !writing_) {
        connection_->write(farewell, weakly(&Impl::on_farewell_written));
        return;
    }
    connection_->close();
    env_.loop.post(weakly(&Impl::report_end));
}

void FrameConnection::Impl::on_farewell_written(Result<void>) {
    connection_->close();
    report_end();
}

void FrameConnection::Impl::report_end() {
    if (state_ != State::ended || owner_ == nullptr) return;
    state_ = State::closed;
    handler_->on_closed(*owner_, end_reason_);
}

// --- FrameConnection ----------------------------------------------------------------------------------

FrameConnection::FrameConnection(Env& env, std::unique_ptr<Connection> connection, const Options& options,
                                 FrameHandler& handler)
    : impl_(std::make_shared<Impl>(env, std::move(connection), options, handler, *this)) {}

FrameConnection::~FrameConnection() { impl_->detach(); }

wire::BodyChecksum FrameConnection::body_checksum() const {
    return impl_->is_pipe() ? wire::BodyChecksum::omitted : wire::BodyChecksum::computed;
}

void FrameConnection::start() { impl_->start(); }
bool FrameConnection::send(BufferChain frame) { return impl_->send(std::move(frame)); }
bool FrameConnection::send_answer(BufferChain frame) { return impl_->send_answer(std::move(frame)); }
bool FrameConnection::send_first(BufferChain frame) { return impl_->send(std::move(frame), true); }
void FrameConnection::pause_reading() { impl_->pause(); }
void FrameConnection::resume_reading() { impl_->resume(); }
void FrameConnection::close() { impl_->close(); }
void FrameConnection::cut_short(BufferChain last_frame) { impl_->cut_short(std::move(last_frame)); }
void FrameConnection::set_body_bytes_max(size_t bytes) { impl_->decoder().set_body_bytes_max(bytes); }
void FrameConnection::set_out_bytes_max(size_t bytes) { impl_->set_out_bytes_max(bytes); }
void FrameConnection::set_handler(FrameHandler& handler) { impl_->set_handler(handler); }
size_t FrameConnection::queued_bytes() const { return impl_->queued_bytes(); }
uint64_t FrameConnection::delivered_bytes() const { return impl_->delivered_bytes(); }
size_t FrameConnection::held_bytes() const { return impl_->held_bytes(); }
Instant FrameConnection::heard() const { return impl_->heard(); }
Instant FrameConnection::frame_begun() const { return impl_->frame_begun(); }
bool FrameConnection::open() const { return impl_->open(); }
const Endpoint& FrameConnection::peer() const { return impl_->peer(); }
const Channel& FrameConnection::channel() const { return impl_->channel(); }

}  // namespace quern::link
