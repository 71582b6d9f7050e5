// The client drops the last owner between expired() and lock().
#include <memory>
#include <thread>

class Widget {
public:
    Widget(const Widget *parent, std::weak_ptr<int> theme) : parent_(parent), theme_(std::move(theme)) {}
    int color() const;
    int parent_color() const;

private:
    const Widget *parent_;
    std::weak_ptr<int> theme_;
};

int Widget::color() const {
    if (theme_.expired())
        return 0;
    return *theme_.lock();
}

int Widget::parent_color() const {
    if (!parent_ || parent_->theme_.expired())
        return 0;
    return *parent_->theme_.lock();
}

int main(int argc, char **) {
    auto theme = std::make_shared<int>(7);
    Widget window(nullptr, theme);
    if (argc > 1)
        return window.parent_color();
    std::thread unloader([&] { theme.reset(); });
    int color = window.color();
    unloader.join();
    return color != 0 && color != 7;
}
